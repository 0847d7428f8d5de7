// Package dashboard serves the cluster's web interface.
//
// All pages are rendered on the server and work without JavaScript. The script in assets only refreshes them,
// and switches to another node if this one fails.
//
// Package signin authenticates users before their requests reach the dashboard. The overview page shows the
// cluster's live status. When the status changes, the server sends each browser only the parts of the page
// that differ.
//
// Guarantees:
//
//   - The overview is rendered once for all viewers, and requires the read-only role "look". All other reads
//     and changes go through the API with the viewer's permissions.
//   - A GET changes no setting. Before an action such as moving a resource, the user confirms a plan of its
//     effects. The action runs only if that plan is unchanged, and at most once even if the form is submitted
//     again.
//   - The dashboard's warnings come from the cluster status and the safety rules, and each is shown with the
//     explanation of its code. The only warning that the dashboard adds is for unresponsive nodes, because
//     local heartbeats reveal them before the status does.
//   - Slow metric queries never delay the status display. Missing samples appear as gaps in graphs.
//   - All markup comes from html/template, and the pages allow no inline script.
package dashboard
