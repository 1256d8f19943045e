// Shows the view that the address names, and keeps it up to date.
//
// A view has a `tab`, a `title(params)` and `load({ params, signal, state })`, which returns its
// `content`, and either a `watch` [path, query] whose first item means that it has changed, or
// `pollMs`. With neither, it is loaded again at once. A list is given one of the caller's prefixes,
// unless it has `spansPrefixes`.

import { showAccount } from "./account.js";
import { address, readAddress } from "./address.js";
import { Failure, caller, get, lines } from "./api.js";
import { approval, approvals, proposals } from "./approvals.js";
import { capabilities } from "./capabilities.js";
import { copy } from "./command.js";
import { el, show } from "./dom.js";
import { file } from "./file.js";
import { lease, leases } from "./leases.js";
import { object, objects } from "./objects.js";
import { observations } from "./observations.js";
import { mono, note, relative } from "./parts.js";
import { type, types } from "./types.js";
import { confirmVote } from "./vote.js";

const VIEWS = new Map(
  Object.entries({
    ...{ leases, lease, objects, object, observations, file, types, type },
    ...{ approvals, approval, capabilities, proposals },
  }),
);

const PAUSE_MIN_MS = 400;
// After a load, the cluster is left alone for so many times its duration.
const PAUSE_FACTOR = 3;
const RETRY_MS = 2000;
// For what changes without a record, such as a capability that expires.
const REFRESH_MS = 30000;
const SILENCE_MAX_MS = 6000;
const TYPING_MS = 200;

const byId = (id) => document.getElementById(id);
const searchField = byId("search").querySelector("input");

function sleep(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

async function untilVisible() {
  while (document.hidden) {
    await new Promise((resolve) => addEventListener("visibilitychange", resolve, { once: true }));
  }
}

// ---- how current the page is ----

function showLive(tone, text) {
  byId("live").className = tone;
  show(byId("live"), text);
}

function showProblem(failure) {
  const isOurs = failure instanceof Failure;
  const isRefusal = isOurs && failure.status >= 400 && failure.status < 500;
  const title = isRefusal ? failure.code : isOurs ? "The cluster does not answer" : "No connection";
  const cause = isOurs ? failure.message : `The gateway cannot be reached (${failure.message})`;
  const isStale = byId("content").dataset.loaded === "yes";
  show(
    byId("problem"),
    el("b", {}, title),
    " ",
    cause,
    isStale && ". This is the last known state.",
  );
  byId("content").classList.add("stale");
  if (!isStale) show(byId("content"));
  showLive("bad", isRefusal ? "Refused" : "Trying again");
}

function showContent(content) {
  show(byId("problem"));
  show(byId("content"), content);
  byId("content").classList.remove("stale");
  byId("content").dataset.loaded = "yes";
  showLive("good", "Live");
}

// ---- keeping a view up to date ----

function hasSeveralPrefixes() {
  return caller.prefixes.length > 1 && !caller.prefixes.includes("");
}

function prefixLink(prefix) {
  const link = el("a", { href: address("leases", { prefix }) }, mono(prefix));
  link.addEventListener("click", () => (link.href = address(VIEWS.get(current.name).tab, { prefix })));
  return link;
}

// A list covers one of the caller's prefixes: the first that fits what was asked.
function chosenPrefix(asked = "") {
  if (caller.prefixes.some((own) => asked.startsWith(own))) return asked;
  return caller.prefixes.find((own) => own.startsWith(asked)) ?? asked;
}

async function learnCaller(signal) {
  const answer = await get("caller", {}, signal);
  Object.assign(caller, answer, { clock_offset_ms: answer.time_ms - Date.now() });
  const scope = hasSeveralPrefixes()
    ? [" · names below", caller.prefixes.map((prefix) => [" ", prefixLink(prefix)])]
    : !caller.prefixes.includes("") && [" · names below ", mono(caller.prefix)];
  showAccount(scope, stop);
}

// Only the first item crosses the network, however busy the cluster is.
async function untilChanged([path, query], signal) {
  for await (const line of lines(path, { for_ms: REFRESH_MS, ...query }, signal)) {
    if (line.notice === undefined) return;
    if (line.silent_ms <= SILENCE_MAX_MS) showLive("good", "Live");
    else showLive("warn", "No news from the validators");
  }
}

// The gateway cuts a watch when its token expires, while a proxy has a new one already. If more is
// wrong, the next load tells.
function ignoreCut(failure) {
  if (!(failure instanceof TypeError)) throw failure;
}

async function loadOnce(view, context) {
  const { signal } = context;
  if (caller.name === undefined) await learnCaller(signal);
  if (view.isSearchable && !view.spansPrefixes && hasSeveralPrefixes()) {
    context.params.prefix = chosenPrefix(context.params.prefix);
    if (searchField !== document.activeElement) searchField.value = context.params.prefix;
  }
  const began = performance.now();
  const { content, watch, pollMs = 0 } = await view.load(context);
  if (signal.aborted) return;
  showContent(content);
  const pauseMs = Math.max(PAUSE_MIN_MS, PAUSE_FACTOR * (performance.now() - began));
  if (watch) await Promise.all([untilChanged(watch, signal).catch(ignoreCut), sleep(pauseMs)]);
  else await sleep(pollMs);
}

async function follow(view, params, signal) {
  const context = { params, signal, state: {} };
  while (!signal.aborted) {
    try {
      await loadOnce(view, context);
    } catch (failure) {
      if (signal.aborted) return;
      showProblem(failure);
      if (failure.status === 401) return; // the browser would ask for the token again and again
      await sleep(RETRY_MS);
    }
    await untilVisible();
  }
}

// ---- the address ----

let current = { controller: new AbortController() };
let typing;

function showFrame(view, params) {
  const title = view.title(params) ?? "";
  const isDetail = view.intro === undefined;
  document.title = `${title} · APM2 console`;
  for (const tab of document.querySelectorAll("nav a")) {
    if (tab.search === address(view.tab)) tab.setAttribute("aria-current", "page");
    else tab.removeAttribute("aria-current");
  }
  show(
    byId("heading"),
    isDetail && el("a", { class: "back", href: address(view.tab) }, `← All ${view.tab}`),
    el("h1", { class: isDetail && "name" }, title),
    !isDetail && el("p", { class: "intro" }, view.intro),
  );
  byId("search").hidden = !view.isSearchable;
  if (searchField.value.trim() !== (params.prefix ?? "")) searchField.value = params.prefix ?? "";
}

function route() {
  const [asked, params] = readAddress(location);
  const name = VIEWS.has(asked) ? asked : "leases";
  const view = VIEWS.get(name);
  const staysOnPage = name === current.name && params.name === current.params.name;
  const turnsPage = staysOnPage && params.after !== current.params.after;

  clearTimeout(typing);
  document.querySelector("dialog")?.close();
  current.controller.abort();
  current = { name, params, controller: new AbortController() };
  showFrame(view, params);
  show(byId("problem"));
  byId("content").dataset.loaded = "no";
  byId("content").classList.toggle("stale", staysOnPage);
  if (!staysOnPage) byId("content").replaceChildren(note("Loading…"));
  if (!staysOnPage || turnsPage) scrollTo(0, 0);
  follow(view, params, current.controller.signal);
}

function search() {
  const params = { ...current.params, prefix: searchField.value.trim(), after: undefined };
  history.replaceState(null, "", address(current.name, params));
  route();
}

// A plain click on a link to another view loads no new document.
function followLink(event) {
  const href = event.target.closest?.("a")?.getAttribute("href");
  if (!href?.startsWith("?") || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  if (href !== location.search) history.pushState(null, "", href);
  route();
}

// For good, because its caller has signed out.
function stop() {
  current.controller.abort();
  removeEventListener("click", followLink);
  removeEventListener("popstate", route);
}

searchField.addEventListener("input", () => {
  clearTimeout(typing);
  typing = setTimeout(search, TYPING_MS);
});
addEventListener("popstate", route);
addEventListener("click", followLink);
addEventListener("click", ({ target }) => {
  if (target.matches?.("button.copy")) copy(target);
  if (target.matches?.("button.vote")) confirmVote(target);
});
setInterval(() => {
  for (const time of document.querySelectorAll("time[data-ms]")) {
    show(time, relative(Number(time.dataset.ms)));
  }
}, 1000);
byId("no-scripts").remove();
route();
