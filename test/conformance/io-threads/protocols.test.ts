import "./enable.ts";
import "../grpc-transcript.test.ts";
import "../../server/json-gateway/bad-clients.test.ts";
import "../../server/auth/certificates.test.ts";
