// A thread only moves bytes and runs TLS, so these files cover its limits, its flow control and its certificates.
import "./enable.ts";
import "../../server/hostile/connections.test.ts";
import "../../server/tls/admission.test.ts";
import "../../server/tls/rotation.test.ts";
