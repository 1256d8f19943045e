/*
 * fault - the classes of what may go wrong in a run. A seed switches whole classes off (swarm
 * testing); the report counts each.
 */
#ifndef APM2_SIM_FAULT_H
#define APM2_SIM_FAULT_H

#include <stdint.h>

enum fault {
    FAULT_LOSS,
    FAULT_KIND_LOSS, /* one kind of message is lost, for a while */
    FAULT_DELAY,
    FAULT_REORDER,
    FAULT_DUPLICATE,
    FAULT_PARTITION,
    FAULT_ONE_WAY,         /* a link, or all from one side to the other, in one direction */
    FAULT_FLAP,            /* a partition that comes and goes many times in a second */
    FAULT_SLOW_LINK,       /* some links are far slower than the others */
    FAULT_CRASH,           /* between two actions of a step */
    FAULT_POWER,           /* everybody at once */
    FAULT_TORN,            /* a crash leaves a half-written safety file slot */
    FAULT_STALE,           /* after a crash the safety file lacks its last synced write */
    FAULT_FULL,            /* no space left, under the safety file or the database */
    FAULT_SYNC,            /* a sync of the safety file fails: what it holds is unknown */
    FAULT_RESTORE_STORE,   /* a database from a backup */
    FAULT_RESTORE_FILE,    /* a safety file from a backup: an observer, who counts in f */
    FAULT_RESTORE_MACHINE, /* both, of the same moment: counts in f */
    FAULT_CLONE,           /* a copy of a running machine, one key in two places */
    FAULT_TWIN,
    FAULT_TRANSFER, /* an operator asks for another leader */
    FAULT_SLOW_STORE,
    FAULT_SLOW_EXECUTION,
    FAULT_SKEW,         /* wall clocks differ */
    FAULT_DRIFT,        /* monotonic clocks run at different speeds */
    FAULT_STEP,         /* a wall clock jumps */
    FAULT_PAUSE,        /* a process stands still for a while, and its messages wait */
    FAULT_VICTIM,       /* a client's request reaches one node and goes no further for a while */
    FAULT_LIAR,         /* hosts that break the protocol on purpose */
    FAULT_MEMBERS,      /* the set changes */
    FAULT_LOST_FILE,    /* a node loses its safety file, and is reinstated */
    FAULT_RECOVERY,     /* a quorum is lost, and T0 recovers */
    FAULT_SLOW_DISK,    /* each sync takes up to two seconds, for a while */
    FAULT_ABSENCE,      /* a node is off for a long time */
    FAULT_SPLIT_WRITE,  /* a write takes only the first part of what is queued */
    FAULT_ENDLESS_LIES, /* liars go on when everything else has healed */
    FAULT_SLOW_BLOCK,   /* a leader's proposal leaves before its block is stored */
    FAULT_CLOCKS,       /* wall clocks are an hour or a year wrong (world/clocks.h) */
    FAULT_SNAPSHOTS,    /* all machines go back together (world/snapshots.h) */
    FAULTS_END,
};

static inline uint64_t fault_bit(enum fault fault)
{
    return UINT64_C(1) << fault;
}

const char *fault_name(enum fault fault);

#endif
