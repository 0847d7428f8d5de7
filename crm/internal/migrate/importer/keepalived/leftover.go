package keepalived

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// needless matches the keywords that tune VRRP, IPVS or keepalived's own process.
var needless = model.Pattern(`^(virtual_router_id|advert_int|authentication|unicast_\w+|mcast_\w+|router_id|lvs_id|version|native_ipv6|debug|accept|` +
	`vmac_\w+|promote_secondaries|(vrrp_)?(garp|gna)_\w+|(vrrp_)?(lower|higher)_prio_\w+|(vrrp_)?(skip_check_adv_addr|check_unicast_src|down_timer_adverts)|` +
	`vrrp_(version|mcast_group[46]|iptables|ipsets|startup_delay|min_garp|rx_bufs_\w+)|(vrrp|checker|bfd)_(priority|no_swap|rt_priority|rlimit_rt+ime|cpu_affinity)|` +
	`(max|min)_auto_priority\w*|\w*process_names?|\w+_rcv_bufs(_force)?|nftables\w*|enable_script_security|script_user|dynamic_interfaces|linkbeat_\w+|use_pid_dir|` +
	`instance|smtp_connect_timeout|smtp_helo_name|global_tracking|sync_group_tracking_weight|lvs_flush\w*|` +
	`omega|warmup|ha_suspend|nat_mask|delay_loop|delay_before_retry|fast_recovery|http_protocol|\w*log_all_failures|[sm]h-fallback)$`)

// advice is what to do about the keywords that are left out and matter.
var advice = []struct{ keywords, text, write string }{
	{"static_ipaddress static_routes static_rules", "static settings belong in the node's own network configuration", ""},
	{"notify_fault notify_deleted notify_master_rx_lower_pri", "Holdfast has no equivalent of this VRRP event; to run a script on failures, use an alert", `alert "script" "NAME" { path = "/PATH" }`},
	{
		"notify_up notify_down quorum_up quorum_down notify_fifo notify_fifo_script vrrp_notify_fifo vrrp_notify_fifo_script lvs_notify_fifo lvs_notify_fifo_script",
		"use an alert to call the script, which then receives CRM_alert_* environment variables instead of arguments", `alert "script" "NAME" { path = "/PATH" }`,
	},
	{"lvs_sync_daemon lvs_sync_daemon_interface", "the connections of a virtual server are no longer synchronized to other nodes, so its return path decides whether they survive a move", ""},
	{"preempt_delay", "the addresses return to the preferred node as soon as it is ready. To keep them where they are, add to the group", "meta { resource-stickiness = 1000 }"},
	{"vrrp_strict strict_mode no_accept", "packets sent to the virtual addresses are always accepted; use a firewall to block them", ""},
	{"digest", "checks cannot compare digests. Specify a text that the page contains", `body = "TEXT"`},
	{"regex regex_options", "checks match only plain text", `body = "TEXT"`},
	{"track_file vrrp_track_file track_bfd bfd_instance", "write a vrrp_script that performs this test instead, and import again", ""},
	{"FILE_CHECK BFD_CHECK", "an exec check can perform this test instead", `check "exec" { command = "/PATH" }`},
	{"alpha", "a server that has not been checked yet gets connections only while no other server is healthy", ""},
	{"misc_dynamic", "every non-zero exit code now counts as a failure. To change a server's weight from a script, run", "crm lb weight RESOURCE SERVER WEIGHT"},
	{"inhibit_on_failure sorry_server_inhibit", "the connections of a failed server are reset. Before planned maintenance, drain the server", "crm lb drain RESOURCE SERVER"},
	{"persistence_granularity persistence_engine", "sticky connections are always based on the client's full IP address", ""},
	{"vrrp_script vrrp_track_process virtual_server_group", "nothing refers to it", ""},
	{"SSL", "checks accept any server certificate and send no client certificate. To verify the servers, replace 'insecure' with", `ca-file = "/PATH"`},
	{"enable_snmp_vrrp enable_snmp_checker enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3 enable_traps snmp_socket enable_dbus", "Holdfast has metrics, alerts and an API instead", ""},
}

// leftovers reports every statement that was not translated: the needless ones in one remark, the
// others in one for each keyword.
func (t *translator) leftovers() {
	var keywords, unneeded []string
	places := map[string][]*statement{}
	var visit func([]*statement)
	visit = func(list []*statement) {
		for _, s := range list {
			switch k := s.keyword(); {
			case s.used:
				visit(s.children)
			case needless().MatchString(k):
				if !slices.Contains(unneeded, k) {
					unneeded = append(unneeded, k)
				}
			default:
				if places[k] = append(places[k], s); len(places[k]) == 1 {
					keywords = append(keywords, k)
				}
			}
		}
	}
	visit(t.top)
	for _, k := range keywords {
		t.leftOut(places[k])
	}
	if len(unneeded) > 0 {
		t.remark(&statement{}, "", "not needed, and left out: %s", strings.Join(unneeded, ", "))
	}
}

func (t *translator) leftOut(same []*statement) {
	what := same[0].keyword()
	if len(same) > 1 {
		what += fmt.Sprintf(" (here and %d more)", len(same)-1)
	}
	for _, a := range advice {
		if slices.Contains(strings.Fields(a.keywords), same[0].keyword()) {
			if a.write != "" {
				a.text += ":"
			}
			t.remark(same[0], a.write, "%s is left out: %s", what, a.text)
			return
		}
	}
	t.remark(same[0], "", "%s is left out: it has no equivalent, or is not a valid keyword at this position", what)
}
