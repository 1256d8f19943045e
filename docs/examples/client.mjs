// A client of the HTTP API for Node.js 26 or later, without any package.
//
// APM2_GATEWAYS lists the gateways' URLs with commas. APM2_TOKEN is the caller's token, if they
// need one.

import { randomUUID } from "node:crypto";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const gateways = process.env.APM2_GATEWAYS.split(",");
const token = process.env.APM2_TOKEN;
const credentials = token ? { Authorization: `Bearer ${token}` } : {};

// Without an answer for this long, the next gateway is asked as well.
const HEDGE_MS = 2000;
// A gateway answers within its gateway_timeout, 10 s by default, after any wait_ms.
const ANSWER_MS = 20000;
// A watch has a line every 3 s.
const SILENCE_MS = 10000;
const PAUSE_MS = 200;

let preferred = 0; // the gateway that answered last

// A definite no: the request has had no effect.
export class Refusal extends Error {
  constructor({ code, message }) {
    super(`${code}: ${message}`);
    this.code = code;
  }
}

async function request(gateway, path, { body, ...options }) {
  const url = new URL(`${gateways[gateway]}/v1/${path}`);
  const transport = url.protocol === "https:" ? https : http;
  const response = await new Promise((resolve, reject) => {
    transport.request(url, options, resolve).on("error", reject).end(body);
  });
  if (response.statusCode < 300) return response;
  const failure = await json(response);
  if (response.statusCode === 429 || response.statusCode >= 500) throw new Error(failure.message);
  throw new Refusal(failure);
}

// Repeats a request at one gateway after the other, until it has a yes or a no, or until `deadline`
// by performance.now(). A slow gateway looks like a silent one, so earlier attempts stay open, and
// the first answer counts. All attempts carry the same key, so the request takes effect once.
export function post(path, input, deadline) {
  const headers = { ...credentials, "Content-Type": "application/json" };
  headers["Idempotency-Key"] = randomUUID();
  const options = { method: "POST", headers, body: JSON.stringify(input) };
  const idle = gateways.map((_, i) => (preferred + i) % gateways.length);
  const open = new Set();
  let cause, nextTimer, deadlineTimer;

  return new Promise((resolve, reject) => {
    function askNextIn(ms) {
      clearTimeout(nextTimer);
      nextTimer = setTimeout(() => idle.length > 0 && attempt(idle.shift()), ms);
    }

    async function attempt(gateway) {
      const controller = new AbortController();
      const limit = setTimeout(() => controller.abort(), (input.wait_ms ?? 0) + ANSWER_MS);
      open.add(controller);
      askNextIn(HEDGE_MS);
      try {
        const response = await request(gateway, path, { ...options, signal: controller.signal });
        resolve(await json(response));
        open.delete(controller); // its connection can serve the next request
        preferred = gateway;
      } catch (error) {
        if (error instanceof Refusal) return reject(error);
        if (!open.delete(controller)) return; // the request is over
        cause = error;
        idle.push(gateway);
        askNextIn(PAUSE_MS);
      } finally {
        clearTimeout(limit);
      }
    }

    const giveUp = () =>
      reject(new Error(`${path} is undecided, and may still take effect`, { cause }));
    if (performance.now() >= deadline) return giveUp();
    deadlineTimer = setTimeout(giveUp, deadline - performance.now());
    attempt(idle.shift());
  }).finally(() => {
    clearTimeout(nextTimer);
    clearTimeout(deadlineTimer);
    for (const controller of open) controller.abort();
    open.clear();
  });
}

// Yields the lines of one stream, and throws if the gateway goes silent. The time that the consumer
// spends on a line does not count.
async function* linesOf(gateway, path) {
  const controller = new AbortController();
  const unlessSilent = (promise) => {
    const timer = setTimeout(() => controller.abort(), SILENCE_MS);
    return promise.finally(() => clearTimeout(timer));
  };
  try {
    const options = { headers: credentials, signal: controller.signal };
    const response = await unlessSilent(request(gateway, path, options));
    const chunks = response.setEncoding("utf8")[Symbol.asyncIterator]();
    for (let rest = ""; ; ) {
      const { done, value } = await unlessSilent(chunks.next());
      if (done) return;
      const lines = (rest + value).split("\n");
      rest = lines.pop();
      yield* lines.map((line) => JSON.parse(line));
    }
  } finally {
    controller.abort();
  }
}

// Yields a watch's items for ever. After a broken or silent stream, the next gateway goes on from
// the cursor.
export async function* watch(path, query) {
  for (let gateway = preferred, from = "now"; ; gateway = (gateway + 1) % gateways.length) {
    try {
      const search = new URLSearchParams({ ...query, from });
      for await (const line of linesOf(gateway, `${path}?${search}`)) {
        from = line.cursor;
        if (line.notice === undefined) yield line;
        else if (line.silent_ms > SILENCE_MS) break; // this gateway has lost the validators
      }
    } catch (error) {
      if (error instanceof Refusal) throw error;
    }
    await sleep(PAUSE_MS);
  }
}
