// Questions about addresses: a kind and its arguments, separated by spaces. None of them needs a lookup.
import { fc } from "../../../src/platform/base/testing/fast-check.ts";

const addresses = [
  ...["10.0.0.1", "::ffff:10.0.0.1", "::FFFF:a00:1", "::10.0.0.1", "127.8.0.1", "::ffff:127.0.0.1", "0.0.0.0"],
  ...["::", "0::0", "::1", "0:0:0:0:0:0:0:1", "fd00::a1", "FD00:0::00A1"],
];
const notAddresses = ["", "010.0.0.1", "127.1", "127.example", "1.2.3.256", "1::2::3", "::00001", "fe80::1%lo"];
const hosts = ["", "a", "A_b.test.", "10.0.0.1", "[FD00::01]", "[fe80::1%25br-0]", "::1", "[::1", "[::1]]"];
const ports = ["", ":", ":0", ":80", ":65535", ":65536", ":-1", ":1:2"];

const toUrl = (address: string) => `http://${address.includes(":") ? `[${address}]` : address}:2380`;

/** Runs of zeros decide how an address is abbreviated. An empty group makes `::`, or an invalid address. */
const groups = fc.array(fc.constantFrom("0", "0", "0000", "1", "0aB", "ffff", ""), { minLength: 7, maxLength: 8 });
const spelling = fc.oneof(
  fc.ipV6(),
  fc.ipV4Extended(),
  groups.map((list) => list.join(":")),
);

export async function generateQuestions(seed: number, randomCount: number): Promise<string[]> {
  const random = await fc.sample(spelling, { seed, numRuns: randomCount });
  const pairs = hosts.flatMap((host) => ports.map((port) => host + port));
  const urls = [...addresses.map(toUrl), "HTTP://10.0.0.1:02380", "https://10.0.0.1:2380", "http://10.0.0.1:1"];
  const lists = ["http://[::02]:1,http://[::1]:1", "http://[::01]:1,http://[::2]:1", "unix://10.0.0.1:2380"];
  return [
    ...[...addresses, ...notAddresses, ...random].map((ip) => `ip ${ip}`),
    ...pairs.flatMap((pair) => [`split ${pair}`, `url http://${pair}`]),
    ...["HTTPS://a:1", "ftp://a:1", "a:1", "http:a:1", "http://a:1/", "http://a:1/v3"].map((url) => `url ${url}`),
    ...[...urls, ...lists].flatMap((one, at, all) => all.slice(0, at).map((other) => `same ${one} ${other}`)),
  ];
}
