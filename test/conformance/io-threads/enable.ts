// Imported first by the files beside it, which run other test files again: the members that those start pass every
// client connection to an I/O thread.
process.env.ETCD_IO_THREADS = "2";
