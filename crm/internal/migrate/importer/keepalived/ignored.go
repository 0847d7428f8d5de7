package keepalived

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// keepalived skips what is said twice or in the wrong place, with at most a line in its log. The import
// removes the same statements before it translates, each with a remark. The tables are those of 2.2.7.

var (
	// firstCounts matches the keywords of which keepalived keeps the first, after the name of their block. Of others it keeps the last.
	firstCounts = model.Pattern(` (notify\w*|quorum_(up|down)|net_namespace|use_vmac|group)$|^vrrp_track_process (process|weight)$|^DNS_CHECK name$`)

	// addsUp matches the keywords that may stand several times in a block.
	addsUp = model.Pattern(`^(virtual_(ipaddress\w*|routes|rules)|track_\w+|unicast_peer|notification_email|real_server|[A-Z]+_(CHECK|GET)|url|host|status_code|regex_options)$`)

	synonyms = map[string]string{"preempt": "nopreempt", "lvs_sched": "lb_algo", "lvs_method": "lb_kind", "nb_get_retry": "retry"}
)

const (
	webCheckers = "HTTP_GET SSL_GET "
	connecting  = webCheckers + "TCP_CHECK SMTP_CHECK host DNS_CHECK UDP_CHECK PING_CHECK "
	servers     = "virtual_server real_server "
)

// places are the blocks in which a keyword counts, for those that the translation would find elsewhere too, or call needless.
var places = map[string]string{
	"net_namespace": "top", "script_user": "global_defs", "sync_group_tracking_weight": "vrrp_sync_group",
	"smtp_alert": servers + "global_defs vrrp_instance vrrp_sync_group", "smtp_alert_vrrp": "global_defs", "smtp_alert_checker": "global_defs",
	"connect_ip": connecting, "connect_port": connecting, "connect_timeout": servers + connecting,
	"delay_loop": servers + connecting + "MISC_CHECK", "delay_before_retry": servers + connecting + "MISC_CHECK",
	"nb_get_retry": webCheckers, "virtualhost": servers + webCheckers + "url", "misc_timeout": "MISC_CHECK", "url": webCheckers, "host": "SMTP_CHECK",
}

// innerBlocks has the blocks whose lines are keywords, each with the blocks that may stand in it.
var innerBlocks = map[string]string{
	"global_defs": "notification_email", "vrrp_script": "", "vrrp_track_process": "",
	"vrrp_sync_group": "group " + trackLists,
	"vrrp_instance":   "authentication unicast_peer virtual_ipaddress virtual_ipaddress_excluded virtual_routes virtual_rules " + trackLists,
	"virtual_server":  "real_server",
	"real_server":     webCheckers + "TCP_CHECK SMTP_CHECK DNS_CHECK UDP_CHECK PING_CHECK MISC_CHECK FILE_CHECK BFD_CHECK",
	"HTTP_GET":        "url", "SSL_GET": "url", "SMTP_CHECK": "host",
	"url": "", "host": "", "TCP_CHECK": "", "DNS_CHECK": "", "UDP_CHECK": "", "PING_CHECK": "", "MISC_CHECK": "",
}

const trackLists = "track_interface track_script track_process track_file track_bfd"

func among(list, word string) bool { return slices.Contains(strings.Fields(list), word) }

// dropIgnored removes from the statements of one node what keepalived ignores.
func (t *translator) dropIgnored(root *statement) {
	joinGlobals(root)
	t.dropMisplaced(root, "top")
	t.dropDoubled(root, "top", slices.DeleteFunc(slices.Clone(root.children), func(s *statement) bool { return !s.is("net_namespace") }))
	defined, later := map[string]bool{}, map[string]bool{}
	for _, s := range root.children {
		later[s.String()] = true
	}
	for _, s := range root.children {
		defined[s.String()] = true
		t.dropInside(s)
		for _, list := range s.children {
			if kind := map[string]string{"track_script": "vrrp_script", "track_process": "vrrp_track_process"}[list.keyword()]; kind != "" {
				t.drop(list, func(item *statement) string {
					if key := kind + " " + item.keyword(); later[key] && !defined[key] {
						return "keepalived ignores this entry, because its " + kind + " comes later in the file; to use it, move that definition up and import again"
					}
					return ""
				})
			}
		}
	}
}

// joinGlobals makes one block of all global_defs.
func joinGlobals(root *statement) {
	var first *statement
	root.children = slices.DeleteFunc(root.children, func(s *statement) bool {
		if !s.is("global_defs") {
			return false
		}
		if first == nil {
			first = s
			return false
		}
		first.children, first.comments = append(first.children, s.children...), append(first.comments, s.comments...)
		return true
	})
}

// drop removes the children of a block for which why gives a reason. Their comments stay with the block.
func (t *translator) drop(block *statement, why func(*statement) string) {
	block.children = slices.DeleteFunc(block.children, func(s *statement) bool {
		reason := why(s)
		if reason != "" {
			t.remark(s, "", "%s is left out: %s", s.keyword(), reason)
			block.comments = append(block.comments, takeComments(s)...)
		}
		return reason != ""
	})
}

func (t *translator) dropInside(block *statement) {
	place := block.keyword()
	inner, hasKeywords := innerBlocks[place]
	if !hasKeywords {
		return
	}
	lists := 0
	for _, s := range block.children {
		if s.is("group") {
			lists++
		}
		if s.block && (!among(inner, s.keyword()) || s.is("group") && lists > 1) {
			t.remark(s, "", "%s: keepalived mistakes this block's } for the end of %s, and misreads the nearby lines; the import reads them as written", s.keyword(), place)
		}
	}
	t.dropMisplaced(block, place)
	t.dropDoubled(block, place, slices.DeleteFunc(slices.Clone(block.children), func(s *statement) bool { return addsUp().MatchString(s.keyword()) }))
	t.dropItems(block)
	for _, s := range block.children {
		if among(inner, s.keyword()) {
			t.dropInside(s)
		}
	}
}

func (t *translator) dropMisplaced(block *statement, place string) {
	scheduler := ""
	t.drop(block, func(s *statement) string {
		if s.is("lb_algo", "lvs_sched") {
			scheduler = s.word(1)
		}
		switch homes, listed := places[s.keyword()]; {
		case listed && !among(homes, place):
			return "keepalived ignores this keyword at this position"
		case s.is("sh-port", "mh-port") && s.keyword() != scheduler+"-port":
			return "keepalived ignores this option unless the matching lb_algo comes first"
		case !s.block && place != "top" && (among(trackLists, s.keyword()) || s.is("virtual_ipaddress", "virtual_ipaddress_excluded", "virtual_routes", "virtual_rules", "group")):
			return "the opening { is missing, so keepalived ignores this line and misreads the next lines"
		}
		return ""
	})
}

// dropDoubled keeps one of each keyword among some children of a block.
func (t *translator) dropDoubled(block *statement, place string, single []*statement) {
	winners, keys := map[string]*statement{}, map[*statement]string{}
	for _, s := range single {
		key := s.keyword()
		if synonyms[key] != "" {
			key = synonyms[key]
		}
		keys[s] = key
		earlier := winners[key]
		stays := earlier != nil && (firstCounts().MatchString(place+" "+key) && (len(earlier.words) > 1 || earlier.block) || key == "state" && strings.EqualFold(earlier.word(1), "MASTER"))
		if !stays {
			winners[key] = s
		}
	}
	t.drop(block, func(s *statement) string {
		if winner := winners[keys[s]]; winner != nil && winner != s {
			return givenTwice(s, winner)
		}
		return ""
	})
}

func givenTwice(loser, winner *statement) string {
	at := fmt.Sprint("line ", winner.pos.Line)
	if winner.pos.File != loser.pos.File {
		at = winner.pos.String()
	}
	return "the setting appears twice, and keepalived uses the definition in " + at
}

// dropItems removes what a block tracks a second time, and addresses with two devices.
func (t *translator) dropItems(block *statement) {
	first := map[[2]string]*statement{}
	for _, list := range block.children {
		tracks := among(trackLists, list.keyword())
		if !tracks && !list.is("virtual_ipaddress", "virtual_ipaddress_excluded", "virtual_routes", "virtual_rules") {
			continue
		}
		t.drop(list, func(item *statement) string {
			key, twice := [2]string{list.keyword(), item.keyword()}, repeatedOption(item)
			switch {
			case tracks && first[key] != nil:
				return givenTwice(item, first[key])
			case twice == "dev" && strings.HasPrefix(list.keyword(), "virtual_ipaddress"):
				return "keepalived skips an address that specifies 'dev' twice"
			case twice != "":
				t.remark(item, "", "%s: %s is given twice; keepalived uses the %s value", item.keyword(), twice, map[bool]string{true: "first", false: "last"}[tracks])
			}
			first[key] = item
			return ""
		})
	}
}

// repeatedOption is an option that a line of a list has twice, or "".
func repeatedOption(item *statement) string {
	for _, option := range []string{"dev", "label", "weight", "preferred_lft", "via", "metric", "table"} {
		if at := slices.Index(item.words, option); at > 0 && slices.Contains(item.words[at+1:], option) && !slices.Contains(item.words, "nexthop") {
			return option
		}
	}
	return ""
}
