export { clientEndpoints, type EndpointSource, metricsEndpoints } from "./client-endpoints.ts";
export { reportCluster } from "./cluster-report.ts";
export { repairingEndpoints } from "./repairing-endpoints.ts";
export { ReportFeed } from "./report-feed.ts";
export { v2Endpoints } from "./v2/routes.ts";
