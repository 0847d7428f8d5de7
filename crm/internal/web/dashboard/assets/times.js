// The server writes times in UTC. These functions show them in the viewer's zone.

const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });
const minute = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };
const ticks = { second: clock, day, minute: new Intl.DateTimeFormat(undefined, minute), weekday: new Intl.DateTimeFormat(undefined, { ...minute, weekday: "short" }) };

// moment has the day only if that is not today.
export function moment(at) {
  return (at.toDateString() === new Date().toDateString() ? "" : `${day.format(at)}, `) + clock.format(at);
}

function age(at) {
  const minutes = Math.floor((Date.now() - at) / 60000);
  if (minutes < 1) return "under a minute ago";
  if (minutes < 120) return `${minutes} min ago`;
  return minutes < 2880 ? `${Math.floor(minutes / 60)} h ago` : `${Math.floor(minutes / 1440)} days ago`;
}

export function localTimes(root) {
  for (const e of root.querySelectorAll("text[data-at]")) {
    e.textContent = ticks[e.dataset.shows].format(new Date(e.dataset.at));
    delete e.dataset.at;
  }
  for (const e of root.querySelectorAll("time")) {
    const at = new Date(e.dateTime);
    const text = e.hasAttribute("data-age") ? `${moment(at)} (${age(at)})` : moment(at);
    e.title ||= e.textContent;
    if (e.textContent !== text) e.textContent = text;
  }
}
