// Becomes the leader, publishes its name, works for a while, and resigns.
//
//     APM2_GATEWAYS=http://127.0.10.1:2379,http://127.0.10.2:2379 node leader.mjs NAME

import { setTimeout as sleep } from "node:timers/promises";
import { post } from "./client.mjs";

const name = process.argv[2];
const resource = "jobs/scheduler";
const ttl_ms = 30000; // enough for several slow answers and a change of gateway

// An answer may have been under way for long, so left_ms counts from the request. Leaves a second
// for stopping the work.
const safeUntil = (asked, lease) => asked + lease.left_ms - 1000;

const wish = { resource, holder: name, ttl_ms, wait_ms: 60000 };
const lease = await post("leases/acquire", wish, performance.now() + 75000);
const mine = { resource, lease_id: lease.lease_id };
// Only a deadline for the next requests: the work begins after a renewal.
let end = performance.now() + lease.left_ms;

// The object ends with the lease, so it never names a former leader.
await post("objects/put", { name: resource, value: name, lease: mine }, end);
for (let step = 1; step <= 3; step++) {
  const asked = performance.now();
  // Throws if the lease is lost or the renewal undecided: stop the work either way.
  end = safeUntil(asked, await post("leases/renew", { ...mine, ttl_ms }, end));
  if (performance.now() >= end) throw new Error("the renewal was answered too late");
  console.log(`${name} does step ${step} with token ${lease.token}`);
  await sleep(200);
}
await post("leases/release", mine, end);
