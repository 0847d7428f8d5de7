// Package dashboard serves the cluster's web interface.
//
// All pages are rendered on the server and work without JavaScript. The script in assets only refreshes them,
// and switches to another node if this one fails.
//
//	browser ──▶ sign-in ──▶ Dashboard ──▶ api.Client, as the viewer ──▶ api.Server
//	                            │
//	                            └─ overview: one frame for all viewers, sent as differences
//
// Guarantees:
//
//   - Whatever a page reads or changes beyond the overview goes through the API with the viewer's
//     permissions. The overview needs the read-only role "look".
//   - A GET changes no setting. An action is carried out only if its plan is still the one that was shown,
//     and at most once however often its confirmation is sent.
//   - Notices and warnings are the findings of the status and of the rules, each with its code's explanation.
//     The dashboard adds only a notice of unresponsive nodes, which local heartbeats reveal sooner.
//   - The status never waits for metrics, and a graph draws nothing where nothing was measured.
//   - All markup comes from html/template, and the pages allow no inline script.
package dashboard
