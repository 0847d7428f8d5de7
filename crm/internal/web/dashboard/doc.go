// Package dashboard serves the web pages of a cluster.
//
// The server renders every page, so all of them work without a script. The script in assets
// only keeps them current, and goes on with another node when this one is lost.
//
//	browser ──▶ sign-in ──▶ Dashboard ──▶ api.Client, as the viewer ──▶ api.Server
//	                            │
//	                            └─ overview: one frame for all viewers, sent as differences
//
// Promises:
//
//   - Whatever a page reads or changes beyond the overview goes through the API with the
//     viewer's rights. The overview needs the role "look".
//   - A GET changes no setting. An action is carried out only if its plan is still the one that
//     was shown, and at most once however often its confirmation is sent.
//   - Notices and warnings are the findings of the status and of the rules, each with its code's explanation.
//     Only what this node's heartbeats tell sooner, a silent node, is added.
//   - No status waits for figures, and a graph draws nothing where nothing was measured.
//   - All markup comes from html/template, and the pages allow no inline script.
package dashboard
