// Keeps the pages current. Everything but the page of several clusters also works without it.
import { Connection, reasonIn } from "./connection.js";
import { showClusters } from "./clusters.js";
import { dropDraft, restoreDraft, saveDraft } from "./drafts.js";
import { localTimes, moment } from "./times.js";

const $ = id => document.getElementById(id);
const limit = 30000; // ms for a page; the cluster itself gives up on a change after 20 s
const cluster = new Connection();
let stream; // ends the stream of the present page
let visit = new AbortController(); // ends with the next navigation: a late answer must not replace a later page
let tag; // of the frame that the overview shows
let summary, heard, owed, refreshing;

document.documentElement.classList.add("scripted");

function parse(html) {
  const template = document.createElement("template");
  template.innerHTML = html; // rendered by a node of this cluster
  return template.content;
}

// replace swaps an element, and preserves the keyboard focus.
function replace(old, fresh) {
  const active = old.contains(document.activeElement) && document.activeElement;
  for (const e of old.querySelectorAll("details[id][open]")) fresh.querySelector(`#${CSS.escape(e.id)}`)?.setAttribute("open", "");
  old.replaceWith(fresh);
  if (!active) return;
  const name = e => e.id || `${e.tagName} ${e.getAttribute("href") ?? e.textContent}`;
  const twins = root => [...root.querySelectorAll("[id], a, button, summary, [tabindex]")].filter(e => name(e) === name(active));
  const found = twins(fresh);
  (active === old ? fresh : (found[twins(old).indexOf(active)] ?? found[0] ?? $("main")))?.focus({ preventScroll: true });
}

// patch applies one list of a line of /ui/live.
function patch(list, { order, parts = [] }) {
  const items = new Map();
  for (let e = list.firstElementChild; e; e = e.nextElementSibling) items.set(e.dataset.key, e);
  const news = parts.filter(([key, version]) => items.get(key)?.dataset.version !== version);
  const made = parse(news.map(p => p[2]).join(""));
  localTimes(made);
  for (const fresh of [...made.children]) {
    const old = items.get(fresh.dataset.key);
    if (old) replace(old, fresh);
    const measured = fresh.dataset.state && fresh.dataset.state === old?.dataset.state; // updated metrics alone are not highlighted
    if (news.length < 50 && fresh.matches("li") && !measured) fresh.classList.add("fresh");
    items.set(fresh.dataset.key, fresh);
  }
  if (!order) return;
  const active = list.contains(document.activeElement) && document.activeElement;
  const kept = new Set(order);
  for (const [key, e] of items) if (!kept.has(key)) e.remove();
  let next = list.firstElementChild;
  for (const key of order) {
    const e = items.get(key);
    if (e === next) next = next.nextElementSibling;
    else list.insertBefore(e, next);
  }
  if (active) (active.isConnected ? active : $("main")).focus({ preventScroll: true }); // moving or removing an element drops the focus
}

function update(line) {
  const begun = performance.now();
  for (const [name, change] of Object.entries(line.lists ?? {})) if ($(name)?.hasAttribute("data-list")) patch($(name), change);
  const changed = line.facts !== $("main").dataset.facts || String(line.index) !== $("main").dataset.index;
  tag = line.tag;
  summary = line.summary;
  Object.assign($("main").dataset, { index: line.index, facts: line.facts });
  $("source").textContent = `Live from ${summary.node}`;
  entitle();
  if ($("filter")?.value) filter();
  if (changed) owed = true;
  if (!summary.quorum) cluster.findQuorum();
  performance.clearMeasures("update");
  performance.measure("update", { start: begun });
}

function entitle() {
  if (summary) document.title = `${$("alarm").hidden ? summary.word : "Unknown"} · ${summary.cluster} · ${$("main").dataset.title}`;
}

function alarm(text) {
  if ($("alarm").textContent !== text) $("alarm").textContent = text;
  $("alarm").hidden = !text;
  document.body.classList.toggle("stale", Boolean(text));
  entitle();
}

// A hidden tab shows only its title, and asks for that from time to time.
async function glance() {
  if (!document.hidden) return;
  const found = await cluster.summary().catch(() => cluster.move([cluster.origin, ...cluster.others()]));
  if (!document.hidden || !(found ?? summary)) return;
  summary = found ?? { ...summary, word: "Unknown" };
  entitle();
}

// follow keeps the stream open for the present page. A hidden tab closes its connection.
function follow() {
  stream?.abort();
  if (document.hidden) return;
  stream = new AbortController();
  cluster.follow(() => `/ui/live?have=${tag}${$("verdict") ? "" : "&head=1"}`, stream.signal, {
    line: update,
    alive() {
      heard = new Date();
      alarm("");
    },
    lost(refusal) {
      const since = heard ? ` This page shows the cluster as of ${moment(heard)}.` : "";
      $("source").textContent = "Not live";
      alarm(refusal ? `Not signed in: ${refusal.replace(/\.$/, "")}.${since}` : `No node is responding. Retrying.${since}`);
    },
  });
}

// load gets a page, or throws what is known instead. A confirmation is repeated until a node knows its outcome.
async function load(url, stop, body) {
  const confirms = url === "/ui/do";
  const settled = a => (confirms ? a.status < 500 : a.status !== 502); // 502 is from 'crm dashboard --listen'
  const answer = await cluster.ask(url, body && { method: "POST", body }, AbortSignal.any([stop, AbortSignal.timeout(limit)]), settled);
  if (!answer) throw new Error(`no node responded within ${limit / 1000} s`);
  const page = new DOMParser().parseFromString(answer.text, "text/html");
  const shutOut = confirms && answer.repeated && !page.getElementById("navigation"); // perhaps by this very action
  if (!settled(answer) || shutOut || !page.getElementById("main")) throw new Error(reasonIn(answer.text) || `the server returned HTTP status ${answer.status}`);
  localTimes(page);
  return page;
}

// refresh loads the changing part of a page again, at most once a second, and not while the user interacts with it.
async function refresh() {
  const old = document.querySelector("[data-refresh]");
  const inUse = old?.contains(document.activeElement) && document.activeElement.matches("select, input:not([type=checkbox])");
  if (!old || !(owed || old.id === "progress") || refreshing || inUse || document.hidden || !getSelection().isCollapsed) return;
  const mine = visit;
  refreshing = true;
  owed = false;
  try {
    const fresh = (await load(old.dataset.refresh || location.pathname + location.search, mine.signal)).getElementById(old.id);
    if (!fresh || mine !== visit || !old.isConnected) return;
    const target = $("target")?.value;
    keepScroll(() => replace(old, fresh));
    if (target && $("target") && [...$("target").options].some(o => o.value === target)) $("target").value = target;
  } catch {
    owed = true; // the stream tells when no node answers
  } finally {
    refreshing = false;
  }
}

function keepScroll(change) {
  const boxes = () => [...document.querySelectorAll(".choices, .document")];
  const tops = boxes().map(e => e.scrollTop);
  change();
  boxes().forEach((e, i) => (e.scrollTop = tops[i] ?? 0));
}

// wait shows that the page waits for an answer, or with "" that it no longer does.
function wait(text) {
  $("waiting").textContent = text;
  $("waiting").hidden = !text;
  for (const button of document.querySelectorAll("main form[method=post] button")) button.disabled = Boolean(text);
}

// sent removes the text that applies only to an unconfirmed plan.
function sent() {
  $("unconfirmed")?.remove();
  if ($("cancel")) $("cancel").textContent = "Leave this page";
}

function complain(url, error) {
  const problem = Object.assign(document.createElement("p"), { id: "problem", className: "box bad", role: "alert" });
  problem.textContent = url === "/ui/do"
    ? `It is not known whether the action was applied (${error.message}). Check the overview, or confirm again: the action is applied at most once.`
    : `The page could not be loaded: ${error.message}`;
  $("main").prepend(problem);
  problem.scrollIntoView({ block: "center" });
}

// go shows another page. It comes from whichever node answers, so it also works when the node in
// the address bar is gone. how is "push", "replace" (the view stays put) or "" (the history moved).
async function go(url, how, body) {
  visit.abort();
  const mine = (visit = new AbortController());
  document.body.setAttribute("aria-busy", "true");
  $("problem")?.remove();
  if (url === "/ui/do") sent();
  wait(url === "/ui/do" ? "Confirmed. Waiting for the cluster…" : body ? "Waiting for the cluster…" : "");
  const slow = setTimeout(() => body || mine !== visit || wait("Waiting for the cluster…"), 300);
  try {
    const page = await load(url, mine.signal, body);
    if (mine !== visit) return;
    if (how && !body) history[how + "State"](null, "", url);
    if (body && !history.state?.posted) history.pushState({ posted: true }, "");
    const result = page.querySelector("[data-address]"); // a reload must not ask the question again
    if (result) history.replaceState(null, "", result.dataset.address);
    show(page, how);
  } catch (error) {
    if (mine === visit) complain(url, error);
  } finally {
    clearTimeout(slow);
    if (mine === visit) {
      document.body.removeAttribute("aria-busy");
      wait("");
    }
  }
}

function show(page, how) {
  const main = page.getElementById("main");
  if (page.getElementById("navigation")) $("navigation").replaceWith(page.getElementById("navigation"));
  else return signedOut(main);
  keepScroll(() => replace($("main"), main));
  if (how !== "replace") {
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }
  $("said").textContent = how === "replace" ? (main.querySelector("[data-say]")?.textContent ?? "") : ""; // the focus stays, so nothing else is read aloud
  enter();
}

// signedOut leaves only the page that says how to sign in.
function signedOut(main) {
  stream?.abort();
  for (const timer of timers) clearInterval(timer);
  document.removeEventListener("visibilitychange", follow);
  document.body.className = "";
  document.body.replaceChildren(main, Object.assign($("banners"), { hidden: true }));
  document.title = "Sign in · Holdfast";
  main.tabIndex = -1;
  main.focus();
}

function filter() {
  const words = $("filter").value.toLowerCase().split(/\s+/);
  for (const row of [...$("databases").children, ...$("resources").children]) {
    const text = row.textContent.toLowerCase();
    row.hidden = !words.every(word => text.includes(word));
  }
}

// enter sets a page up.
function enter() {
  tag = $("main").dataset.tag;
  owed = false;
  if ($("filter")) $("filter").hidden = false;
  if ($("clusters")) showClusters($("clusters"), cluster);
  const applied = document.querySelector("[data-applied]");
  if (applied) dropDraft(applied.dataset.applied);
  restoreDraft();
  entitle();
  follow();
}

document.addEventListener("click", event => {
  const url = event.target.closest("a")?.getAttribute("href");
  if (!url?.startsWith("/") || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  go(url, event.target.closest("[data-in-place]") ? "replace" : "push");
});

document.addEventListener("submit", event => {
  const form = event.target;
  const url = event.submitter?.getAttribute("formaction") ?? form.getAttribute("action");
  if (url === "/ui/sign-out") sessionStorage.clear();
  if (!url || (form.hasAttribute("data-plain") && cluster.origin === location.origin)) return;
  event.preventDefault();
  const fields = new URLSearchParams(new FormData(form, event.submitter));
  if (fields.get("time")) fields.set("time", new Date(fields.get("time")).toISOString());
  if (form.getAttribute("method") !== "post") go(`${url}?${fields}`, form.matches("[data-at-once], [data-in-place] *") ? "replace" : "push");
  else if (!document.body.hasAttribute("aria-busy")) go(url, "push", fields);
});

document.addEventListener("change", event => event.target.closest("[data-at-once]")?.requestSubmit());
document.addEventListener("input", event => (event.target.id === "filter" ? filter() : saveDraft(event.target.form)));
document.addEventListener("visibilitychange", follow);
addEventListener("popstate", () => location.hash || ($("navigation") ? go(location.pathname + location.search, "") : location.reload()));
const timers = [setInterval(refresh, 1000), setInterval(() => (owed ||= "measured" in $("main").dataset), 10000), setInterval(glance, 5000), setInterval(() => localTimes(document), 10000), setInterval(checkStandbys, 60000)];

// The page outlives its node only if the browser accepts the certificate of another one.
async function checkStandbys() {
  const untrusted = await cluster.unreachable();
  const note = $("standbys");
  if (!note) return; // signed out meanwhile
  note.hidden = untrusted.length === 0;
  note.replaceChildren("This browser cannot reach any other node, so the page stops updating if this node fails. Import the CA certificate that 'crm access ca' prints, or accept a certificate by opening: ");
  for (const origin of untrusted) note.append(Object.assign(document.createElement("a"), { href: origin, target: "_blank", rel: "noopener", textContent: origin }), " ");
}

localTimes(document);
enter();
checkStandbys();
