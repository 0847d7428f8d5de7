// Talks to whichever node of a cluster answers.

const silence = 1400; // ms without a byte of the stream, which has one every 600 ms
const patience = 4000; // timeout in ms for requests that need no work on the server
const tried = 8; // addresses at a time
const pause = ms => new Promise(done => setTimeout(done, ms));

// reasonIn finds the reason in a refusal, which is a page or an error of the API.
export function reasonIn(text) {
  try {
    return String(JSON.parse(text).message ?? "");
  } catch {
    return new DOMParser().parseFromString(text, "text/html").querySelector("main [role=alert]")?.textContent ?? "";
  }
}

export class Connection {
  // Without a session, it is the cluster of this page, and asks that node for one.
  constructor(session) {
    this.own = !session;
    this.session = session ?? { origins: [] };
    this.origin = session?.origins[0] ?? location.origin;
    this.here = new AbortController(); // aborts pending requests when switching to another node
    this.refusal = ""; // why the nodes do not take the session, if they do not
    this.ready = this.own ? this.learn() : Promise.resolve();
  }

  // learn gets a token that all nodes accept, and their addresses.
  async learn() {
    try {
      const answer = await fetch("/ui/session", { signal: AbortSignal.timeout(patience) });
      if (answer.ok) this.session = await answer.json();
    } catch {
      // The session that is known stays.
    }
  }

  fetch(url, options, origin = this.origin) {
    if (this.own && origin === location.origin) return fetch(url, options);
    return fetch(origin + url, { ...options, credentials: "omit", headers: { Authorization: `Bearer ${this.session.token}` } });
  }

  async summary(origin = this.origin, limit = patience) {
    const answer = await this.fetch("/ui/summary", { signal: AbortSignal.timeout(limit) }, origin);
    if (answer.status === 401 || answer.status === 403) {
      throw Object.assign(new Error("refused"), { refusal: reasonIn(await answer.text()) || "your session is no longer valid; sign in again with a new link" });
    }
    if (!answer.ok) throw new Error(answer.statusText);
    return { ...(await answer.json()), origin };
  }

  // others are a few addresses besides the present one. They are drawn at random, because the
  // browser may reach only some nodes, or only one of their networks.
  others() {
    const all = [...new Set([...(this.own ? [location.origin] : []), ...(this.session.origins ?? [])])].filter(o => o !== this.origin);
    while (all.length > tried) all.splice(Math.floor(Math.random() * all.length), 1);
    return all;
  }

  // move switches to the first node whose summary satisfies wanted. It returns that summary.
  async move(origins, wanted = () => true) {
    try {
      const found = await Promise.any(origins.map(o => this.summary(o).then(s => (wanted(s) ? s : Promise.reject(new Error("not wanted"))))));
      if (found.origin !== this.origin) {
        this.here.abort();
        this.here = new AbortController();
      }
      this.origin = found.origin;
      this.refusal = "";
      return found;
    } catch (error) {
      this.refusal = error.errors.find(e => e.refusal)?.refusal ?? "";
    }
  }

  // ask repeats a request, on whichever node answers, until settled accepts the answer or stop ends
  // it. That is safe for a confirmation too, which the cluster carries out at most once. It returns
  // the last answer, if there was any.
  async ask(url, options, stop, settled) {
    let last;
    for (let repeated = false; !stop.aborted; repeated = true) {
      const origin = this.origin;
      try {
        const answer = await this.fetch(url, { ...options, signal: AbortSignal.any([stop, this.here.signal]) });
        last = { status: answer.status, text: await answer.text(), repeated };
        if (settled(last)) break;
      } catch {
        if (this.origin === origin && !stop.aborted) this.move([origin, ...this.others()]); // a hidden tab has no stream that would
      }
      if (this.origin === origin) await pause(500);
    }
    return last;
  }

  // findQuorum leaves a node that is cut off from the others: they know more.
  async findQuorum() {
    if (this.searching) return;
    this.searching = true;
    for (const origin = this.origin; this.origin === origin && !(await this.summary().catch(() => ({ quorum: true }))).quorum; await pause(1000)) {
      await this.move(this.others(), s => s.quorum);
    }
    this.searching = false;
  }

  // unreachable lists some of the other nodes, unless one of them answers.
  async unreachable() {
    await this.ready;
    if (this.origin === location.origin) await this.learn();
    const here = await this.summary().catch(() => undefined);
    if (!here) return []; // the head of the page says what is wrong
    const origins = this.others();
    const nodes = await Promise.all(origins.map(o => this.summary(o).then(s => s.node, () => undefined)));
    return nodes.some(node => node && node !== here.node) ? [] : origins.filter((_, i) => !nodes[i]);
  }

  // follow reads a stream of lines until stop, and opens it again on another node when it ends.
  async follow(url, stop, on) {
    // A node sends the first byte immediately. Only a second try allows for a slow network.
    for (let heard = true; !stop.aborted; ) {
      const origin = this.origin;
      const begun = Date.now();
      heard = await this.read(url(), stop, on, heard ? silence : patience);
      if (stop.aborted || this.origin !== origin) continue;
      const late = setTimeout(() => stop.aborted || on.lost(""), 1000);
      await this.ready;
      const found = await this.move([this.origin, ...this.others()]);
      clearTimeout(late);
      if (!found && !stop.aborted) on.lost(this.refusal);
      if (!found || Date.now() - begun < 500) await pause(this.refusal ? 30000 : 500);
    }
  }

  // read reports whether any data arrived.
  async read(url, stop, on, limit) {
    const line = new AbortController();
    let heard = false;
    let watchdog = setTimeout(() => line.abort(), limit);
    try {
      const answer = await this.fetch(url, { signal: AbortSignal.any([stop, line.signal, this.here.signal]) });
      if (!answer.ok) return false;
      const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
      for (let rest = "", chunk; !(chunk = await reader.read()).done; ) {
        const lines = (rest + chunk.value).split("\n");
        rest = lines.pop();
        heard = true;
        on.alive();
        for (const text of lines) if (text) on.line(JSON.parse(text));
        clearTimeout(watchdog);
        watchdog = setTimeout(() => line.abort(), silence);
      }
    } catch {
      // The stream has broken, or was ended.
    } finally {
      clearTimeout(watchdog);
      line.abort();
    }
    return heard;
  }
}
