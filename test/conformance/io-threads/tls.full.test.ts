import "./enable.ts";
import "../../server/tls/admission.test.ts";
import "../../server/tls/certificates.test.ts";
import "../../server/tls/rotation.test.ts";
import "../../server/tls/self-signed.test.ts";
import "../../server/tls/kubeadm.test.ts";
