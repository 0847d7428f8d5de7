// Several clusters on one page. What another cluster says is only ever put into the page as text.
import { Connection, reasonIn } from "./connection.js";
import { moment } from "./times.js";

const stored = () => JSON.parse(localStorage.getItem("clusters") ?? "[]").filter(s => new Date(s.expires) > new Date());
const store = sessions => localStorage.setItem("clusters", JSON.stringify(sessions));

function element(tag, properties, ...children) {
  const e = Object.assign(document.createElement(tag), properties);
  e.append(...children);
  return e;
}

// show keeps one card current for as long as it is in the page.
async function show(list, cluster) {
  const name = element("a", { href: cluster.own ? "/" : cluster.origin }, cluster.session.name ?? "…");
  const badge = element("span", { className: "badge idle" }, "Connecting");
  const text = element("div", {});
  const card = element("li", { className: "card idle" }, element("p", { className: "title" }, name, badge), text);
  if (!cluster.own) {
    card.append(element("p", {}, element("button", { onclick: () => (store(stored().filter(s => s.id !== cluster.session.id)), card.remove(), document.getElementById("link").focus()) }, "Remove")));
    card.dataset.cluster = cluster.session.id;
  }
  list.append(card);
  const set = (tone, word, ...lines) => {
    card.className = `card ${tone}`;
    badge.className = `badge ${tone}`;
    badge.textContent = word;
    text.replaceChildren(...lines.map((line, i) => element("p", { className: i ? "dim" : "" }, line)));
  };
  for (let heard; card.isConnected; await new Promise(done => setTimeout(done, 1000))) {
    let s = await cluster.summary(undefined, 1500).catch(() => cluster.move([cluster.origin, ...cluster.others()]));
    if (s && !s.quorum) s = (await cluster.move(cluster.others(), other => other.quorum)) ?? s;
    if (!s) {
      set("bad", "Unknown", cluster.refusal ? `Not signed in: ${cluster.refusal}` : "No node is responding.", heard ? `Last response at ${moment(heard)}.` : "");
      continue;
    }
    heard = new Date();
    name.textContent = s.cluster;
    if (!cluster.own) name.href = s.origin;
    set(["good", "busy", "warning"].includes(s.tone) ? s.tone : "bad", s.word, s.headline, s.counts, ...(s.notices ?? []).filter(n => n !== s.headline));
  }
}

async function signIn(link) {
  const { origin, searchParams } = new URL(link);
  if (!searchParams.get("link")) throw new Error("This URL is not a sign-in link: paste the complete link that 'crm dashboard --role look' prints.");
  let answer;
  try {
    answer = await fetch(`${origin}/ui/session`, { method: "POST", credentials: "omit", body: new URLSearchParams({ link }), signal: AbortSignal.timeout(5000) });
  } catch {
    throw new Error(`${origin} is not responding, or this browser does not trust its certificate: open that address in another tab first.`);
  }
  if (!answer.ok) throw new Error(`The cluster rejected this link: ${reasonIn(await answer.text()) || answer.status}`);
  const session = await answer.json();
  session.origins = [origin, ...(session.origins ?? []).filter(o => o.startsWith("https://"))];
  const { cluster, id } = await new Connection(session).summary();
  return { ...session, name: cluster, id };
}

export function showClusters(list, own) {
  show(list, own);
  for (const session of stored()) show(list, new Connection(session));
  const form = document.getElementById("add-cluster");
  const problem = document.getElementById("add-problem");
  form.hidden = false;
  form.onsubmit = async event => {
    event.preventDefault();
    try {
      const session = await signIn(form.elements.link.value.trim());
      store([...stored().filter(s => s.id !== session.id), session]);
      [...list.children].find(card => card.dataset.cluster === session.id)?.remove();
      show(list, new Connection(session));
      form.reset();
      problem.hidden = true;
    } catch (error) {
      problem.textContent = error.message;
      problem.hidden = false;
    }
  };
}
