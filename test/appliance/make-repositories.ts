// make-repositories.ts <directory>...: makes a repository of each directory of packages, with one throw-away key.
import { requireTools } from "../../scripts/package/tools.ts";
import { repositoryTools, writeRepositories } from "../../scripts/release/repositories.ts";
import { SigningKey } from "../../scripts/release/signing-key.ts";
import { TestKeyring } from "../../scripts/release/testing-keyring.ts";

requireTools(["gpg", ...repositoryTools]);
await using keyring = new TestKeyring();
await keyring.addKey("test");
const key = await SigningKey.find("test");
for (const directory of process.argv.slice(2)) await writeRepositories(directory, key);
