// Hostile requests with different responses from the two servers, and why. Any other difference is a bug of the
// appliance.

/** By the name of the case. */
export const knownDifferences: Readonly<Record<string, string>> = {
  "hash at revision -1":
    "A negative revision means the current one, as in Range; upstream etcd hashes no record at all.",
  "hash at revision -9223372036854775808":
    "A negative revision means the current one, as in Range; upstream etcd hashes no record at all.",
  "a tag over 32 bits": "No writer makes such a tag; upstream etcd uses its low 32 bits as the tag.",
};
