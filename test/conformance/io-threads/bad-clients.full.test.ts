import "./enable.ts";
import "../../server/hostile/connections.test.ts";
import "../../server/hostile/entry-points.test.ts";
import "../../server/hostile/requests.test.ts";
import "../../server/json-gateway/streams.test.ts";
import "../../server/json-gateway/random-requests.test.ts";
