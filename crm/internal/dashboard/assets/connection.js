// Talks to whichever node of a cluster answers.

const silence = 1400; // ms without a byte of the stream, which has one every 600 ms
const patience = 4000; // ms for a question whose answer is ready
const tried = 5; // addresses at a time
const pause = ms => new Promise(done => setTimeout(done, ms));

export class Connection {
  // Without a session, it is the cluster of this page, and asks that node for one.
  constructor(session) {
    this.own = !session;
    this.session = session ?? { origins: [] };
    this.origin = session?.origins[0] ?? location.origin;
    this.turn = 0;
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
    if (!answer.ok) throw Object.assign(new Error(answer.statusText), { signedOut: answer.status === 401 || answer.status === 403 });
    return { ...(await answer.json()), origin };
  }

  // others are a few addresses besides the present one, and different ones at each call. They are
  // spread over the list, because those of one node stand together.
  others() {
    const all = [...new Set([...(this.own ? [location.origin] : []), ...(this.session.origins ?? [])])].filter(o => o !== this.origin);
    const stride = Math.ceil(all.length / tried);
    const first = this.turn++ % stride;
    return all.filter((_, i) => i % stride === first);
  }

  // move goes on with the first of some nodes whose summary is wanted. It returns that summary.
  async move(origins, wanted = () => true) {
    try {
      const found = await Promise.any(origins.map(o => this.summary(o).then(s => (wanted(s) ? s : Promise.reject(new Error("not wanted"))))));
      this.origin = found.origin;
      this.signedOut = false;
      return found;
    } catch (error) {
      this.signedOut = error.errors.some(e => e.signedOut);
    }
  }

  // findQuorum leaves a node that is cut off from the others: they know more.
  async findQuorum() {
    if (this.searching) return;
    this.searching = true;
    for (const origin = this.origin; this.origin === origin && !(await this.summary().catch(() => ({ quorum: true }))).quorum; await pause(1000)) {
      if (await this.move(this.others(), s => s.quorum)) this.line?.abort();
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
    while (!stop.aborted) {
      const origin = this.origin;
      const begun = Date.now();
      await this.read(url(), stop, on).catch(() => {});
      if (stop.aborted || this.origin !== origin) continue;
      const late = setTimeout(() => stop.aborted || on.lost(false), 1000);
      await this.ready;
      const found = await this.move([this.origin, ...this.others()]);
      clearTimeout(late);
      if (!found && !stop.aborted) on.lost(this.signedOut);
      if (!found || Date.now() - begun < 500) await pause(this.signedOut ? 30000 : 500);
    }
  }

  async read(url, stop, on) {
    const line = (this.line = new AbortController());
    let watchdog = setTimeout(() => line.abort(), patience);
    try {
      const answer = await this.fetch(url, { signal: AbortSignal.any([stop, line.signal]) });
      if (!answer.ok) return;
      const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
      for (let rest = "", chunk; !(chunk = await reader.read()).done; ) {
        const lines = (rest + chunk.value).split("\n");
        rest = lines.pop();
        on.alive();
        for (const text of lines) if (text) on.line(JSON.parse(text));
        clearTimeout(watchdog);
        watchdog = setTimeout(() => line.abort(), silence);
      }
    } finally {
      clearTimeout(watchdog);
      line.abort();
    }
  }
}
