// Prints the leader that leader.mjs or leader.go has published, and each change.
//
//     APM2_GATEWAYS=http://127.0.10.1:2379,http://127.0.10.2:2379 node follow.mjs

import { watch } from "./client.mjs";

for await (const { value } of watch("watch/object", { name: "jobs/scheduler" })) {
  console.log(value === undefined ? "nobody leads" : `${value} leads`);
}
