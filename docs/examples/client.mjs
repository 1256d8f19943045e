// A client of the HTTP API for Node.js 18 or later, without any package.
//
// APM2_GATEWAYS lists the gateways' URLs with commas. APM2_TOKEN is the caller's token, if they
// need one.

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const gateways = process.env.APM2_GATEWAYS.split(",");
const token = process.env.APM2_TOKEN;
const credentials = token ? { Authorization: `Bearer ${token}` } : {};

// A definite no: the request has had no effect.
export class Refusal extends Error {
  constructor({ code, message }) {
    super(`${code}: ${message}`);
    this.code = code;
  }
}

async function request(attempt, path, options) {
  const response = await fetch(`${gateways[attempt % gateways.length]}/v1/${path}`, options);
  if (response.ok) return response;
  const failure = await response.json();
  if (response.status === 429 || response.status >= 500) throw new Error(failure.message);
  throw new Refusal(failure);
}

// Repeats a request at one gateway after the other, until it has a yes or a no, or until `deadline`
// by performance.now(). All attempts carry the same key, so the request takes effect once.
export async function post(path, input, deadline) {
  const headers = { ...credentials, "Content-Type": "application/json" };
  headers["Idempotency-Key"] = randomUUID();
  let cause;
  for (let attempt = 0; performance.now() < deadline; attempt++) {
    try {
      const signal = AbortSignal.timeout(Math.ceil(deadline - performance.now()));
      const options = { method: "POST", headers, body: JSON.stringify(input), signal };
      return await (await request(attempt, path, options)).json();
    } catch (error) {
      if (error instanceof Refusal) throw error;
      cause = error;
      await sleep(200);
    }
  }
  throw new Error(`${path} is undecided, and may still take effect`, { cause });
}

async function* linesOf(response) {
  let rest = "";
  for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop();
    yield* lines.map((line) => JSON.parse(line));
  }
}

// Yields a watch's items for ever. After a broken stream, the next gateway goes on from the cursor.
export async function* watch(path, query) {
  for (let attempt = 0, from = "now"; ; attempt++) {
    try {
      const search = new URLSearchParams({ ...query, from });
      const response = await request(attempt, `${path}?${search}`, { headers: credentials });
      for await (const line of linesOf(response)) {
        from = line.cursor;
        if (line.notice === undefined) yield line;
      }
    } catch (error) {
      if (error instanceof Refusal) throw error;
    }
    await sleep(200);
  }
}
