// Keeps the pages current. Everything but the page of several clusters also works without it.
import { Connection } from "./connection.js";
import { showClusters } from "./clusters.js";
import { dropDraft, restoreDraft, saveDraft } from "./drafts.js";
import { localTimes, moment } from "./times.js";

const $ = id => document.getElementById(id);
const cluster = new Connection();
let stream; // ends the stream of the present page
let visit = 0; // counts navigations: a late answer must not replace a later page
let tag; // of the frame that the overview shows
let summary, heard, owed, refreshing;

document.documentElement.classList.add("scripted");

function parse(html) {
  const template = document.createElement("template");
  template.innerHTML = html; // rendered by a node of this cluster
  return template.content;
}

// replace swaps an element, and keeps the keyboard where it was.
function replace(old, fresh) {
  const active = old.contains(document.activeElement) && document.activeElement;
  old.replaceWith(fresh);
  if (!active) return;
  const same = e => (active.id ? e.id === active.id : e.getAttribute("href") === active.getAttribute("href"));
  (active === old ? fresh : [...fresh.querySelectorAll("[id], a")].find(same))?.focus({ preventScroll: true });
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
    if (news.length < 50 && fresh.matches("li")) fresh.classList.add("fresh");
    items.set(fresh.dataset.key, fresh);
  }
  if (!order) return;
  const kept = new Set(order);
  for (const [key, e] of items) if (!kept.has(key)) e.remove();
  let next = list.firstElementChild;
  for (const key of order) {
    const e = items.get(key);
    if (e === next) next = next.nextElementSibling;
    else list.insertBefore(e, next);
  }
}

function update(line) {
  const begun = performance.now();
  for (const [name, change] of Object.entries(line.lists ?? {})) if ($(name)?.hasAttribute("data-list")) patch($(name), change);
  const changed = line.tag !== tag || String(line.index) !== $("main").dataset.index;
  tag = line.tag;
  summary = line.summary;
  $("main").dataset.index = line.index;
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

// follow keeps the stream open for the present page. A hidden tab gives its connection back.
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
    lost(signedOut) {
      const since = heard ? ` This is how the cluster was at ${moment(heard)}.` : "";
      $("source").textContent = "Not live";
      alarm(signedOut ? `Your session has ended: sign in again with a new link.${since}` : `No node answers. Trying again.${since}`);
    },
  });
}

async function load(url, options) {
  const answer = await cluster.fetch(url, options);
  const text = await answer.text();
  const page = new DOMParser().parseFromString(text, "text/html");
  if (!page.getElementById("main")) throw new Error(text.slice(0, 300) || answer.statusText);
  localTimes(page);
  return page;
}

// refresh loads the changing part of a page again, at most once a second, and not under a viewer's hands.
async function refresh() {
  const old = document.querySelector("[data-refresh]");
  const inUse = old?.contains(document.activeElement) && document.activeElement.matches("select, input:not([type=checkbox])");
  if (!old || !(owed || old.id === "progress") || refreshing || inUse || document.hidden || !getSelection().isCollapsed) return;
  const mine = visit;
  refreshing = true;
  owed = false;
  try {
    const fresh = (await load(old.dataset.refresh || location.pathname + location.search)).getElementById(old.id);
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

// go shows another page. It comes from whichever node answers, so it also works when the node in
// the address bar is gone. how is "push", "replace" (the view stays put) or "" (the history moved).
async function go(url, how, body) {
  const mine = ++visit;
  document.body.setAttribute("aria-busy", "true");
  try {
    const page = await load(url, body && { method: "POST", body });
    if (mine !== visit) return;
    if (how && !body) history[how + "State"](null, "", url);
    if (body && !history.state?.posted) history.pushState({ posted: true }, "");
    const main = page.getElementById("main");
    if (page.getElementById("navigation")) $("navigation").replaceWith(page.getElementById("navigation"));
    keepScroll(() => replace($("main"), main));
    if (how !== "replace") {
      main.focus({ preventScroll: true });
      scrollTo(0, 0);
    }
    enter();
  } catch (error) {
    if (mine !== visit) return;
    const problem = $("problem") ?? Object.assign(document.createElement("p"), { id: "problem", className: "box bad", role: "alert" });
    problem.textContent = url === "/ui/do"
      ? `No answer (${error.message}). The action may have been carried out: look at the overview before you try again.`
      : `The page could not be loaded: ${error.message}`;
    $("main").prepend(problem);
    problem.scrollIntoView();
  } finally {
    if (mine === visit) document.body.removeAttribute("aria-busy");
  }
}

function filter() {
  const words = $("filter").value.toLowerCase().split(/\s+/);
  for (const row of $("resources").children) {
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
  if ("discards" in event.target.dataset) dropDraft(event.target.dataset.discards);
  go(url, "push");
});

document.addEventListener("submit", event => {
  const form = event.target;
  const url = event.submitter?.getAttribute("formaction") ?? form.getAttribute("action");
  if (url === "/ui/sign-out") sessionStorage.clear();
  if (!url || (form.hasAttribute("data-plain") && cluster.origin === location.origin)) return;
  event.preventDefault();
  const fields = new URLSearchParams(new FormData(form, event.submitter));
  if (fields.get("time")) fields.set("time", new Date(fields.get("time")).toISOString());
  if (form.getAttribute("method") !== "post") go(`${url}?${fields}`, form.hasAttribute("data-at-once") ? "replace" : "push");
  else if (!document.body.hasAttribute("aria-busy")) go(url, "push", fields);
});

document.addEventListener("change", event => event.target.closest("[data-at-once]")?.requestSubmit());
document.addEventListener("input", event => (event.target.id === "filter" ? filter() : saveDraft(event.target.form)));
document.addEventListener("visibilitychange", follow);
addEventListener("popstate", () => location.hash || go(location.pathname + location.search, ""));
setInterval(refresh, 1000);
setInterval(glance, 5000);
setInterval(() => localTimes(document), 10000);

// The page outlives its node only if the browser accepts the certificate of another one.
async function checkStandbys() {
  const untrusted = await cluster.unreachable();
  const note = $("standbys");
  note.hidden = untrusted.length === 0;
  note.replaceChildren("This browser reaches no other node, so the page stops if this one fails. Import the authority that 'crm access ca' prints, or accept a certificate by opening: ");
  for (const origin of untrusted) note.append(Object.assign(document.createElement("a"), { href: origin, target: "_blank", rel: "noopener", textContent: origin }), " ");
}

localTimes(document);
enter();
checkStandbys();
setInterval(checkStandbys, 60000);
