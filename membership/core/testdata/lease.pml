/*
 * The watchdog lease: a timed Spin model of docs/dev/fencing.md, "Watchdogs".
 *
 * One node may run a protected resource. The majority may begin to fence it at any moment, waits, and then
 * recovers the resource. Any time may pass between two steps of the daemon, and the daemon may crash.
 *
 * The model asserts that the node runs the resource only while the log assigns it there, and that a node is
 * not reset after its daemon has found it idle.
 *
 *   -DWITHOUT=ARM_FIRST  removes a rule; TestModel requires a counterexample for each
 */

#ifndef WITHOUT
#define WITHOUT 0
#endif
#define NEW_LEASE 1   /* a start needs a valid lease */
#define ARM_FIRST 2   /* the lease is checked after the watchdog is armed */
#define ARM_ONCE 3    /* a start does not feed a watchdog that is armed already */
#define ORDER_AGAIN 4 /* the order is checked after the lease */
#define HOLD 5        /* a start in progress keeps the watchdog armed */
#define STOP_FIRST 6  /* so does a resource that has not stopped */
#define SUSPEND 7     /* an idle node suspends its watchdog */
#define FROM_ASKING 8 /* a lease counts from the request, not from the answer */
#define LATE_FEED 9   /* the majority waits for two timeouts */
#define CLOCK_RUNS 10 /* an assumption, which a paused guest breaks: the node's clock does not stop */
#define HAS(rule) (WITHOUT != rule)

#define W 4     /* the watchdog's timeout */
#define VALID 1 /* the age up to which a lease is valid */
#define OLD (VALID + 1)
#define WAIT (VALID + (HAS(LATE_FEED) -> 2 * W : W) + 1)

mtype = { member, fencing, expired, none, granted, feeding, queued, armed, leased, admitted };

mtype phase = member; /* in the log */
bool assigned;        /* the log has the resource on this node */
byte waited;

byte dog;             /* ticks until the reset; 0: suspended */
byte lease = OLD, asked;
mtype renewal = none, start = none;
bool running, idle;

#define HELD (start == armed || start == leased && HAS(ARM_FIRST) || start == admitted)

inline arm() { dog = (dog == 0 || !HAS(ARM_ONCE) -> W : dog); idle = false }
inline crash() { lease = OLD; asked = 0; renewal = none; start = none }
inline majorityTick() { waited = (phase == fencing && waited < WAIT -> waited + 1 : waited) }

active proctype cluster() {
	do
	:: assert(!running || assigned)

	/* Time. */
	:: d_step {
		majorityTick();
		lease = (lease < OLD -> lease + 1 : OLD);
		asked = (renewal == granted && asked < OLD -> asked + 1 : asked);
		if
		:: dog == 1 -> assert(!idle); dog = 0; running = false; crash()
		:: dog > 1 -> dog--
		:: else
		fi
	}
	:: d_step { !HAS(CLOCK_RUNS) -> majorityTick() }

	/* The log. */
	:: d_step { phase == member && start == none -> assigned = true; start = queued }
	:: d_step { phase == member -> phase = fencing }
	:: d_step { phase == fencing && waited == WAIT -> phase = expired; assigned = false; waited = 0 }
	:: d_step { phase == expired -> phase = member }

	/* Renewing the lease. Feeding a suspended watchdog has no effect. */
	:: d_step { renewal == none && phase == member -> renewal = granted }
	:: d_step { renewal == granted -> lease = (HAS(FROM_ASKING) -> asked : 0); asked = 0; renewal = (lease <= VALID -> feeding : none) }
	:: d_step { renewal == feeding -> dog = (dog > 0 -> W : 0); renewal = none }

	/* Starting the resource. The daemon knows the log at least as of its lease. */
	:: d_step { start == queued && HAS(ARM_FIRST) -> arm(); start = armed }
	:: d_step { start == armed -> start = (lease <= VALID || !HAS(NEW_LEASE) -> leased : queued) }
	:: d_step { start == queued && !HAS(ARM_FIRST) && lease <= VALID -> start = leased }
	:: d_step {
		start == leased && (assigned || phase == expired || !HAS(ORDER_AGAIN)) ->
		if
		:: !HAS(ARM_FIRST) -> arm()
		:: else
		fi;
		start = admitted
	}
	:: d_step { start == leased && !assigned -> start = none }
	:: d_step { start == admitted -> running = true; start = none }

	/* A stop may take any time, or never succeed. */
	:: running = false
	:: d_step { (!running || !HAS(STOP_FIRST)) && (!HELD || !HAS(HOLD)) -> idle = true; dog = (HAS(SUSPEND) -> 0 : dog) }
	:: d_step { crash() }
	od
}
