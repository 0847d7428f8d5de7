package postgres

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// With wal_level = logical, each replica holds a copy of the primary's logical slots. From version 17, the server
// synchronizes them. An earlier server loads a slot's file only when it starts, and the agent then advances the copy.
// In both cases the replica streams through a physical slot, whose feedback protects the catalog rows that the copies need.
//
// Invariant: a copy is never ahead of its consumer, and a replica without a usable copy is hindered.

const (
	slotPrefix   = "holdfast_"
	slotDatabase = " dbname=postgres" // ends the connection string of a replica that has a physical slot
	copyMark     = "holdfast.copy"    // in the directory of a slot that the primary has too
	slotsEvery   = time.Second
	restartGap   = 8 * time.Second // between the restarts of two replicas
)

var errNotLoaded = errors.New("the replica is about to restart in order to load it")

func (s *settings) decodes() bool { return strings.EqualFold(s.setting("wal_level"), "logical") }

func (s *settings) synchronizesSlots() bool {
	version, _ := strconv.Atoi(s.version())
	return version >= 17
}

// slotOf names the physical slot of a node. Slot names allow fewer characters than node names.
func slotOf(node string) string {
	if strings.Trim(node, "abcdefghijklmnopqrstuvwxyz0123456789") != "" || len(node) > 40 {
		return fmt.Sprintf("%s_%08x", slotPrefix, crc32.ChecksumIEEE([]byte(node)))
	}
	return slotPrefix + node
}

// replicaOrders are for a replica that follows a result of [Agent.leader].
func (op operation) replicaOrders(follow string) orders {
	o := orders{follow: follow, waits: nobody}
	if strings.HasSuffix(follow, slotDatabase) {
		o.slot = slotOf(op.Node)
	}
	return o
}

// slotSettings is the part of the orders that concerns slots.
func (o orders) slotSettings(s settings) (text string) {
	if o.slot != "" {
		text = "primary_slot_name = " + literal(o.slot) + "\nhot_standby_feedback = on\n"
	}
	slots := lists.Filter(lists.Map(nodeList(o.waits), slotOf), func(slot string) bool { return s.has("pg_replslot/" + slot + "/state") })
	switch {
	case !s.synchronizesSlots():
	case o.slot != "":
		text += "sync_replication_slots = on\n"
	case len(slots) > 0 && s.decodes(): // no consumer gets ahead of the next primary
		text += "synchronized_standby_slots = " + literal(strings.Join(slots, ",")) + "\n"
	}
	return text
}

// makeSlot creates this node's physical slot on the primary, and returns [slotDatabase]. The result is "" if the replica
// must stream without a slot.
func (a *Agent) makeSlot(ctx context.Context, op operation, primary Node) string {
	if op.isDelayed() || !op.s.decodes() { // a delayed replica's feedback would hold back VACUUM
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	c, err := a.visit(ctx, op, primary)
	if err == nil {
		defer c.close()
		_, err = c.rows(ctx, fmt.Sprintf("SELECT pg_create_physical_replication_slot('%s') WHERE '%[1]s' NOT IN (SELECT slot_name FROM pg_replication_slots)", slotOf(op.Node)))
	}
	if err != nil {
		op.log.Debug("cannot create a replication slot on the primary", "error", err) // the monitor reports a slot at risk
		return ""
	}
	return slotDatabase
}

// tendSlots runs beside the watch, because advancing a slot can take long.
func (a *Agent) tendSlots(ctx context.Context, op operation) {
	for ; ctx.Err() == nil; _ = sleep.For(ctx, slotsEvery) {
		op.s = *op.hold.latest.Load()
		if found, _ := filepath.Glob(filepath.Join(op.s.data, "pg_replslot", slotPrefix+"*")); !op.s.decodes() && found == nil {
			op.hold.view.slotless.Is("")
		} else if err := a.tendSlotsOnce(ctx, op); err != nil && ctx.Err() == nil {
			op.log.Debug("cannot maintain the replication slots", "error", err)
		}
	}
}

// dropPhysicalSlots bounds the agent's slots: those of absent replicas retain no more WAL than wal_keep_size does.
const dropPhysicalSlots = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE starts_with(slot_name, '" + slotPrefix + "') AND slot_type = 'physical' AND NOT active AND " +
	"CASE WHEN pg_is_in_recovery() OR wal_status = 'lost' THEN true ELSE pg_current_wal_lsn() - restart_lsn > greatest(pg_size_bytes(current_setting('wal_keep_size')), 2^26) END"

func (a *Agent) tendSlotsOnce(ctx context.Context, op operation) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	c, r, err := a.connect(ctx, op)
	if err != nil {
		return err
	}
	defer c.close()
	if _, err := c.rows(ctx, dropPhysicalSlots); err != nil {
		return err
	}
	rec, err := a.record(op.s)
	n, known := a.node(rec.Primary)
	if err != nil || !known || n.Name == op.Node || !op.s.decodes() || op.isDelayed() || a.held(op) != "" {
		op.hold.view.slotless.Is("")
		return err
	}
	brief, cancel := context.WithTimeout(ctx, replicated.ReachWithin)
	defer cancel()
	primary, err := a.visit(brief, op, n)
	if err != nil {
		return err
	}
	defer primary.close()
	theirs, err := primary.logicalSlots(brief, op.Node, false)
	if err != nil {
		return err
	}
	mine, err := c.logicalSlots(ctx, op.Node, true)
	if err != nil {
		return err
	}
	var kept []logicalSlot
	for _, own := range mine {
		if a.obsolete(op, own, theirs) {
			op.log.Info("dropping the outdated copy of a replication slot", "slot", own.name)
			if _, err := c.rows(ctx, "SELECT pg_drop_replication_slot('"+own.name+"')"); err != nil {
				return err
			}
		} else {
			kept = append(kept, own)
		}
	}
	lacks := ""
	for _, slot := range theirs {
		if why := a.followSlot(ctx, op, r, slot, kept); why != nil && lacks == "" {
			lacks = fmt.Sprintf("the replication slot %s would not survive a switch to this node: %s", slot.name, inWords(why))
		}
	}
	op.hold.view.slotless.Is(lacks)
	return nil
}

type logicalSlot struct {
	name, database, plugin string
	restart, confirmed     position
	state                  []byte // the slot's file
	failover, synced       bool   // from version 17
	temporary, active      bool
	lost                   bool
	protected              bool // the primary has this node's feedback
}

// logicalSlots lists the slots of a server, and fails unless the server has the expected role.
func (c session) logicalSlots(ctx context.Context, node string, replica bool) (slots []logicalSlot, err error) {
	rows, err := c.rows(ctx, "SELECT slot_name, database, plugin, restart_lsn, confirmed_flush_lsn, encode(pg_read_binary_file('pg_replslot/' || slot_name || '/state', 0, 8192, true), 'hex'), "+
		"to_jsonb(s)->'failover', to_jsonb(s)->'synced', temporary, active, wal_status = 'lost', "+
		"(SELECT catalog_xmin IS NOT NULL FROM pg_replication_slots WHERE slot_name = '"+slotOf(node)+"') FROM pg_replication_slots s WHERE slot_type = 'logical' ORDER BY 1; SELECT pg_is_in_recovery()")
	if err != nil || (rows[len(rows)-1][0] == "t") != replica {
		return nil, errors.Join(errors.New("the roles are changing"), err)
	}
	for _, row := range rows[:len(rows)-1] {
		s := logicalSlot{
			name: row[0], database: row[1], plugin: row[2], failover: row[6] == "true", synced: row[7] == "true",
			temporary: row[8] == "t", active: row[9] == "t", lost: row[10] == "t", protected: row[11] == "t",
		}
		s.restart, _ = parsePosition(row[3]) // a slot that is lost or still being created has no positions
		s.confirmed, _ = parsePosition(row[4])
		s.state, _ = hex.DecodeString(row[5])
		if tableSync := strings.HasPrefix(s.name, "pg_") && strings.Contains(s.name, "_sync_"); replica || !s.temporary && !s.lost && s.confirmed != 0 && !tableSync {
			slots = append(slots, s)
		}
	}
	return slots, nil
}

func slotNamed(slots []logicalSlot, name string) (logicalSlot, bool) {
	return lists.Find(slots, func(s logicalSlot) bool { return s.name == name })
}

// obsolete reports whether a replica's slot is a useless copy, or prevents a new one. Users' own slots on a replica stay.
func (a *Agent) obsolete(op operation, own logicalSlot, theirs []logicalSlot) bool {
	original, shared := slotNamed(theirs, own.name)
	switch {
	case own.active || own.synced:
		return false
	case op.s.synchronizesSlots():
		return shared && original.failover
	case shared:
		return own.lost || own.database != original.database || own.plugin != original.plugin
	}
	return op.s.has("pg_replslot/" + own.name + "/" + copyMark)
}

// followSlot brings the copy of a slot up to date, and returns the reason why it is not usable yet.
func (a *Agent) followSlot(ctx context.Context, op operation, r *running, slot logicalSlot, mine []logicalSlot) error {
	own, loaded := slotNamed(mine, slot.name)
	switch dir := "pg_replslot/" + slot.name; {
	case op.s.synchronizesSlots() && !slot.failover:
		return errors.New("it was not created with the option failover")
	case op.s.synchronizesSlots() && loaded && own.synced && !own.temporary && !own.lost:
		return nil
	case op.s.synchronizesSlots():
		return errors.New("the server has not synchronized it yet, which requires that its consumer advances it")
	case !loaded && op.s.has(dir+"/state"):
		return errNotLoaded
	case !loaded:
		return op.s.copySlot(ctx, slot)
	case !slot.protected:
		return errors.New("this replica has no physical slot on the primary: check max_replication_slots")
	case !op.s.has(dir + "/" + copyMark):
		if err := op.s.replaceFile(dir+"/"+copyMark, nil); err != nil {
			return err
		}
	}
	if own.confirmed >= slot.confirmed {
		return nil
	}
	c, err := op.s.localTo(ctx, r, slot.database)
	if err == nil {
		defer c.close()
		_, err = c.rows(ctx, fmt.Sprintf("SET log_min_messages = fatal; SELECT pg_replication_slot_advance('%s', '%s') WHERE pg_last_wal_replay_lsn() > '%s'", slot.name, slot.confirmed, own.confirmed))
	}
	return err
}

// copySlot stores a slot for the next start of the server. The result is never nil, because the slot is not loaded yet.
func (s *settings) copySlot(ctx context.Context, slot logicalSlot) error {
	w, err := openWAL(s)
	if err != nil {
		return err
	}
	defer w.close()
	if slot.restart < w.start(w.newest) && !w.hasFrom(slot.restart) {
		return errors.New("its consumer is behind this replica's oldest WAL")
	}
	slots := filepath.Join(s.data, "pg_replslot")
	present, _ := os.ReadDir(slots)
	if limit, err := strconv.Atoi(s.setting("max_replication_slots")); err == nil && len(present) >= limit || err != nil && len(present) >= 10 {
		return errors.New("max_replication_slots is too low") // the server would not start
	}
	o, err := ownerOf(s.user)
	if err != nil {
		return err
	}
	// The server discards a directory whose name ends with .tmp.
	store := o.Command(ctx, "sh", "-ec", `umask 077; mkdir -p "$0.tmp"; cat >"$0.tmp/state"; : >"$0.tmp/$1"; sync "$0.tmp"/* "$0.tmp"; mv -T "$0.tmp" "$0"`, filepath.Join(slots, slot.name), copyMark)
	store.Stdin = strings.NewReader(string(slot.state))
	if out, err := store.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot copy it: %s", strings.TrimSpace(string(out)))
	}
	return errNotLoaded
}

// loadSlots is the monitor's result for a replica that lacks a slot. It restarts the server if that loads a copy.
func (a *Agent) loadSlots(ctx context.Context, op operation, c session, why string) error {
	rows, err := c.rows(ctx, "SELECT name FROM pg_ls_dir('pg_replslot') AS name WHERE name NOT LIKE '%.tmp' AND name NOT IN (SELECT slot_name FROM pg_replication_slots)")
	rec, unknown := a.record(op.s)
	if managed := a.upstream(op.s.name).Managed; err == nil && unknown == nil && len(rows) > 0 && managed != nil && managed() {
		copied, err := os.Stat(filepath.Join(op.s.data, "pg_replslot", rows[0][0], copyMark))
		if err == nil && a.instance(op).Promoted(rec.Primary) && time.Since(copied.ModTime()) >= a.restartDelay(op, rec) {
			a.restart(op, why)
		}
	}
	return replicated.Says(agents.Degraded, "%s", why)
}

// restartDelay lets the replicas restart one after another. One that may take over is last, and is replaced meanwhile.
func (a *Agent) restartDelay(op operation, rec Record) (delay time.Duration) {
	for _, n := range a.cfg.Cluster.Nodes() {
		peer := n.Name != op.Node && n.Name != rec.Primary && a.instance(op).Flagged(n.Name, "serves")
		if mine, theirs := rec.allows(op.Node), rec.allows(n.Name); peer && (mine && !theirs || mine == theirs && n.Name < op.Node) {
			delay += restartGap
		}
	}
	return delay
}

// outrunConsumers is for a server that has just taken over from a lost primary. Before version 17, or with asynchronous
// replication, a consumer can have read WAL that this server never received, and would skip the commits up to that
// position. New commits therefore begin at least a segment later.
func (c session) outrunConsumers(ctx context.Context, s settings) error {
	if !s.decodes() {
		return nil
	}
	const skip = "SELECT pg_logical_emit_message(false, 'holdfast', ''), pg_switch_wal() WHERE EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'logical');"
	_, err := c.rows(ctx, skip+skip)
	return err
}
