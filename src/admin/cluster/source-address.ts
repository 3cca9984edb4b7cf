import { createSocket } from "node:dgram";
import { isIP } from "node:net";
import { lookupOneAddress } from "../../platform/address/index.ts";
import { invalidArgument } from "../error.ts";

/** The local address that this machine uses to reach `host`. No packet is sent. */
export async function findSourceAddress(host: string): Promise<string> {
  // A name may have only IPv6 addresses. If it has none at all, `connect` reports that.
  const target = await lookupOneAddress(host).catch(() => host);
  return new Promise((resolve, reject) => {
    const socket = createSocket(isIP(target) === 6 ? "udp6" : "udp4");
    const fail = ({ message }: Error) => {
      socket.close();
      const text = `cannot find the address of this machine for ${host}: ${message}`;
      reject(invalidArgument(`${text}; specify it with --address`));
    };
    socket.once("error", fail);
    socket.once("connect", () => {
      const { address } = socket.address();
      socket.close();
      resolve(address);
    });
    socket.connect(1, target);
  });
}
