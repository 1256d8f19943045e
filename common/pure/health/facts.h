/*
 * facts - everything that the verdict on a node and its cluster depends on.
 *
 * Plain data. Whoever fills it in copies nothing: strings are borrowed for the call. Ages are
 * milliseconds before now; AGE_NEVER means that it has not happened.
 */
#ifndef APM2_FACTS_H
#define APM2_FACTS_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/health/port_survey.h"
#include "common/pure/health/remedy.h"
#include "common/pure/health/report.h"

#define AGE_NEVER UINT64_MAX

/* What a validator says of itself in its heartbeats. It only chooses the words: whether it counts
 * as working depends on its signatures, too. */
enum duty {
    DUTY_WORKS = 0,
    DUTY_STARTS = 1,         /* waits for its peers to say which signatures of it they hold */
    DUTY_OBSERVES = 2,       /* its safety record cannot be relied on, so it signs nothing */
    DUTY_NO_DATABASE = 3,    /* cannot write to it */
    DUTY_NO_SIGNER = 4,      /* its signer does not answer */
    DUTY_CATCHES_UP = 5,     /* lacks blocks, and votes on none until it has them */
    DUTY_HEARS_FEW = 6,      /* less than a quorum */
    DUTY_LACKS_RULES = 7,    /* the chain goes on by rules that its program does not know */
    DUTY_CASTS_NO_VOTES = 8, /* blocks are decided without it, although it has them */
};

/* How well a validator's lines serve it, as it finds itself. All zero: it keeps up. */
struct line_facts {
    uint64_t awaits_long; /* the validators whose long packets are overdue, a bit each */
    uint64_t loses_long;  /* of those, the ones for which that has gone on for long */
    uint64_t bytes_per_s; /* at which it catches up; 0: not known */
    uint64_t load_per_s;  /* the bytes by which the chain grows meanwhile */
    uint64_t left_ms;     /* until it has caught up; 0: not known, or never */
    uint64_t stalled_ms;  /* it is behind, and nothing has arrived for so long; 0: something has */
    bool is_narrow;       /* blocks arrive, but too slowly for it to keep up */
};

struct validator_facts {
    const char *id;
    const char *host; /* where the others try to reach it */
    uint16_t port;
    uint64_t heard_age_ms; /* its last message */
    uint64_t work_age_ms;  /* its last new probe (PROBE 1) */
    uint64_t vote_age_ms;  /* its last vote */
    uint64_t n_unvoted;    /* blocks committed since then, while it seemed to work */
    enum duty duty;
    uint64_t hears;   /* whom it said it hears, a bit each */
    uint64_t deaf_to; /* whom it has not heard for several probes, although they were present */
    uint32_t n_flaps; /* how often it has come back lately; 0: it does not flap */
    bool is_relayed;  /* another validator passes its heartbeats on (PROBE 2) */
    bool is_behind;   /* it has not executed what was committed `idle_ms` ago */
    bool is_late;     /* the same for `silence_ms` */
    bool is_ignored;  /* this node was asked to remove it, and takes no votes from it */
    bool is_double;   /* two machines speak with its key */
    bool is_copied;   /* it is this node, and its peers answer another machine with its key */
    struct line_facts line;
    bool is_clock_known;
    int64_t clock_ahead_ms;              /* of this node's clock */
    struct port_state ports[PORT_KINDS]; /* as this node finds them */
};

/* Another service of this node. */
struct service_facts {
    const char *name;
    bool is_up;
    bool is_ready;
    const char *detail; /* why it is not ready */
};

#define SERVICES_MAX 8u

/* Of a service of this node, consensus included. */
struct crash_facts {
    const char *service;
    uint32_t n_in_a_row;
    bool was_stopped;         /* on request, and has not started since */
    bool is_alive;            /* its process exists; known only while a service is silent */
    struct health_report end; /* why it ended lately; without an id: no reason is known */
};

/* What this node is to the cluster. */
enum node_role {
    NODE_ROLE_VALIDATOR,
    NODE_ROLE_CANDIDATE, /* T0 approved it; it has to catch up */
    NODE_ROLE_OTHER_KEY, /* the validator of its name has another key */
    NODE_ROLE_REMOVED,   /* it was a validator, and the others went on without it */
    NODE_ROLE_NONE,      /* T0 has not approved it, as far as it knows */
};

/* How far a node is with taking a certified state in place of blocks. */
enum state_step {
    STATE_STEP_NONE,
    STATE_STEP_CONSENT, /* it waits for an operator, because it would lose blocks that it keeps */
    STATE_STEP_SEEK,
    STATE_STEP_FETCH,
    STATE_STEP_INSTALL,
};

struct state_facts {
    enum state_step step;
    bool is_epoch_over;     /* the cluster has left the epoch of this node */
    uint64_t needed_ms;     /* for so long */
    uint64_t unknown_rules; /* the cluster follows this version, which the program lacks; 0: no */
    const char *trouble;    /* why the state cannot be stored; nullptr: nothing is known */
    uint64_t height, bytes; /* of the chosen state */
    uint32_t n_pieces, n_here;
};

struct facts {
    enum host_kind host;  /* how this node is run; the others probably, too */
    bool is_consensus_up; /* false: of this node's own services only `services` is known */
    bool is_loading;
    uint32_t n;
    uint32_t self; /* not below n if this node is no validator */
    enum node_role role;
    uint64_t removed_height; /* of NODE_ROLE_REMOVED */
    const char *elsewhere;   /* where the others look for this node; nullptr: where it is */
    const char *moved_to;    /* the address in its settings; nullptr: that on its card */
    uint16_t moved_port; /* the consensus port that its settings advertise; 0: that on its card */
    struct validator_facts validators[VALIDATORS_MAX];
    uint64_t silence_ms; /* a validator unheard for this long is away */
    uint64_t idle_ms;    /* and one without a new probe for this long does not work */
    bool
        has_just_woken; /* within idle_ms this node has started or stood still, and heard nothing */
    bool is_advancing;  /* within silence_ms the chain has grown, here or at more than f others */

    const char *observing; /* this node: why it observes; nullptr: it does not */
    const char *database;  /* this node: what is wrong with its database; nullptr: nothing */
    bool lacks_journal;    /* this node: its votes wait for the database */
    uint64_t height, tip_height;
    uint64_t stored_height;    /* up to which a start replays; 0: not known yet */
    uint64_t differing;        /* validators whose saved state is not this node's, a bit each */
    uint64_t differing_height; /* where that was seen last */
    struct state_facts state;
    uint64_t other_recovery;   /* T0 signed two for this epoch, and the node follows one; 0: no */
    bool has_expired_recovery; /* the node follows one that got no block in time */
    bool is_paused;            /* by an operator, for a recovery */
    bool has_rival;            /* somebody follows a recovery that this cluster has left behind */
    bool is_on_dead_branch;    /* the cluster went on without this node's last blocks */
    bool is_restored;          /* it is paused since `node restore` */
    bool is_left_out;          /* by that recovery; with has_rival, all its peers are too */
    uint64_t left_out_height;  /* the recovery's */
    bool have_outcasts_quorum; /* those that this cluster's recovery left out say so */

    uint64_t n_waiting;      /* bundles */
    uint64_t waiting_ms;     /* the oldest of them */
    uint64_t committed_ms;   /* age of the last commit */
    uint64_t last_voters;    /* who certified that block, a bit each; 0: it was an old one */
    uint64_t lacking_ms;     /* a certified block is missing, and nobody has more; 0: none is */
    uint64_t stall_ms;       /* stall_timeout */
    uint64_t chain_ahead_ms; /* the last block's time, of the validators' clocks */
    int64_t clock_step_ms;   /* of this node's clock, which it distrusts; 0: there is none */
    uint64_t clock_wait_ms;  /* for so much longer */

    /* The last minutes. */
    uint64_t n_committed, n_rejected, n_late; /* proposals, of 5 minutes */
    uint64_t n_elections;                     /* by silence or timeout, of 1 minute */
    const char *last_replaced;                /* leader, and why; nullptr: not known */
    uint64_t n_latencies;                     /* finalizations measured, of 5 minutes */
    double latency_p50_s, latency_p99_s;
    double vote_write_s; /* how long a vote of this node waits for its disk and signer; 1 minute */

    uint64_t n_connections, connections_max; /* of admitted clients; 0: the limit is not known */

    /* Reasons that consensus, and that the other services, have found themselves; nullptr: none. */
    const struct health_reports *own_reports, *reports;
    uint32_t n_services;
    struct service_facts services[SERVICES_MAX];
    struct crash_facts crashes[SERVICES_MAX]; /* unused ones are zero */
};

#endif
