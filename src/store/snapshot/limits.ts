/**
 * Size of the batch an import collects while another is written: some 20,000 leases, which block the event loop for
 * some 20 ms when they are passed to the backend.
 */
export const importBatchBytes = 2 * 1024 * 1024;
