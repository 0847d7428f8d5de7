"""Runs the tool that plays recorded scenarios: play.py FOLDER_OF_THE_TOOL ARGUMENTS...

On a busy machine these things need more care than the tool takes:

- All hosts of the last scenario are switched off before the first one boots again. Otherwise
  those that still run would fence it, if a boot takes longer than their failure-timeout.
- A cluster is at rest when nothing is planned or in progress and its log has not grown since the
  calls were last read. A monitor may just have found something on which nobody has decided yet.
- The failure-timeout is 15 s, so that a daemon that is short of CPU time is not fenced.
- The tool's time limits only detect hangs, except in a scenario that expects a wait to expire.
"""
import importlib.machinery
import importlib.util
import sys

tool = sys.argv.pop(1)
sys.path.insert(0, tool)
sys.dont_write_bytecode = True
loader = importlib.machinery.SourceFileLoader("play", tool + "/play")
play = importlib.util.module_from_spec(importlib.util.spec_from_loader("play", loader))
loader.exec_module(play)
renew = play.Holdfast.fresh
run_scenario = play.live.run
shell = play.live.Bed.sh
HANG = 180  # seconds, as testenv.Hang
NOTICE, LIMIT = play.live.NOTICE, play.live.LIMIT


def fresh(cluster):
    for node in play.live.NODES:
        cluster.bed.do("kill", node)
    renew(cluster)
    cluster.index = None
    cluster.bed.do("write", "n1", "/root/timeout.hcl", data=b'cluster "live" { failure-timeout = "15s" }\n')
    cluster.sh("crm apply -y /root/timeout.hcl")


def run(cluster, folder):
    parts, _, _ = play.live.read_expected(folder + "/expected")
    never = {event for _, _, events in parts for event in events}
    play.live.NOTICE = NOTICE if never - {"rest"} else HANG
    play.live.LIMIT = LIMIT if "rest" in never else HANG
    return run_scenario(cluster, folder)


def sh(bed, node, script, check=True, limit=HANG):
    return shell(bed, node, script, check, max(limit, HANG))


def idle(cluster):
    try:
        status = cluster.status()
    except ValueError:
        return False
    before, cluster.index = cluster.index, status["index"]
    return before == status["index"] and not any(status.get(work) for work in ("pending", "next", "fencing"))


play.Holdfast.fresh = fresh
play.Holdfast.idle = idle
play.live.run = run
play.live.Bed.sh = sh
sys.exit(play.main())
