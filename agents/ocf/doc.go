// Package ocf runs unmodified Open Cluster Framework (OCF) resource agents, such as those that distributions
// ship for Pacemaker.
//
// An OCF agent is a program, OCF_ROOT/resource.d/PROVIDER/TYPE, that takes an action as its argument and all
// other input from its environment (API 1.0 and 1.1). This package runs agents ([Agent.Run]), parses their
// metadata ([ParseMetadata]) and lists the installed ones ([Agent.List]).
//
// Each action runs in its own process group, which receives SIGTERM at the deadline and SIGKILL after a grace
// period. The agent's exit code becomes the result code, and the reason for a failure is read from its
// standard error.
//
// Many agents call Pacemaker commands such as crm_attribute and crm_master. Holdfast's replacements for these
// commands are called shims.
//
// The environment is not inherited, so an agent behaves the same however the daemon was started. It contains:
//
//   - OCF_ROOT, OCF_RA_VERSION_MAJOR and _MINOR, OCF_RESOURCE_INSTANCE, _TYPE, _PROVIDER, OCF_CHECK_LEVEL,
//     OCF_EXIT_REASON_PREFIX;
//   - OCF_RESKEY_name for each parameter, OCF_RESKEY_CRM_meta_name for each meta-attribute (dashes become
//     underscores; durations in milliseconds), OCF_RESKEY_crm_feature_set;
//   - HA_RSCTMP, HA_SBIN_DIR (a directory with links to the shims and to the programs in /usr/sbin: agents
//     look there for both);
//   - HA_LOGFACILITY=none, HA_debug: these send the agent's log to standard error, and so to
//     [agents.Result.Output], instead of syslog;
//   - PCMK_debug, PCMK_logfacility=none, PCMK_service, HA_cluster_type and PCMK_cluster_type=corosync, as
//     Pacemaker sets them: agents read these variables to detect the cluster manager;
//   - for an instance of a promotable clone, the limits on promoted instances, under both their old and new
//     names. Agents test these variables to find out whether they may be promoted;
//   - PATH with the shims' directory first, HOME, USER, LOGNAME, SHELL (bash, if there is one: a function of
//     the agents' library needs it), LC_ALL=C. The working directory is "/", so that no mount is kept busy.
//
// After a timeout, the agent's whole process group is killed, and the result names any process that could not
// be killed. Daemons that the agent started in their own session survive, as do processes left by a
// successful action.
//
// [Config.ShimDir] is the directory that contains the shims.
package ocf
