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
//   - The overview is rendered once for all viewers, and requires the read-only role "look". All other reads
//     and changes go through the API with the viewer's permissions.
//   - A GET changes no setting. An action is carried out only if its plan is still the one that was shown,
//     and at most once however often its confirmation is sent.
//   - The dashboard's warnings come from the cluster status and the safety rules, and each is shown with the
//     explanation of its code. The only warning that the dashboard adds is for unresponsive nodes, because
//     local heartbeats reveal them before the status does.
//   - The status never waits for metrics, and a graph draws nothing where nothing was measured.
//   - All markup comes from html/template, and the pages allow no inline script.
package dashboard
