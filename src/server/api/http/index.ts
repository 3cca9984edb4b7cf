export { clientEndpoints, type EndpointSource, metricsEndpoints } from "./client-endpoints.ts";
export { v2Endpoints } from "./v2/routes.ts";
