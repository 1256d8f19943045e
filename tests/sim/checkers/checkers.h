/*
 * checkers - the invariants of PROTOCOL.md, judged from what was signed, sent and
 * committed, never from a core's inside.
 *
 * The first violation ends the run. Certificates are judged by an implementation
 * of their rules that shares no code with common/pure/cert.
 */
#ifndef APM2_SIM_CHECKERS_H
#define APM2_SIM_CHECKERS_H

#include "tests/sim/checkers/check_lease.h"
#include "tests/sim/world/map.h"
#include "tests/sim/world/net.h"
#include "tests/sim/world/pool.h"

struct action;
struct message;
struct meter;
struct world;
struct host;

enum check {
    CHECK_AGREEMENT,     /* one block at a height */
    CHECK_ONE_SIGNATURE, /* I1: one vote and one proposal a rank, a key */
    CHECK_ONE_QC,        /* I2 */
    CHECK_TIMED_OUT,     /* I3 */
    CHECK_TC_CITES,      /* I4 */
    CHECK_EXTENDS,       /* I5 */
    CHECK_HANDOFF_LAST,  /* I6 */
    CHECK_ONE_AUTHOR,    /* I7 */
    CHECK_STATE,         /* I8 */
    CHECK_TERM_RISES,    /* I9 */
    CHECK_PROGRESS,      /* I10 */
    CHECK_FINALITY,      /* after healing commit votes commit, not one empty block the other */
    CHECK_SERVED,        /* after healing no request waits long, whoever leads */
    CHECK_ACCUSED,       /* I11 */
    CHECK_ACCUSES,       /* who signs two things for one rank is accused by who heard both */
    CHECK_LINKED,        /* heights without a gap, hashes linked */
    CHECK_PROOF,         /* commit proofs and certificates, by our own verifier */
    CHECK_ONCE,          /* no honest leader orders a request again; nobody a malformed one */
    CHECK_NOTHING_LOST,  /* what was acknowledged is in every final chain */
    CHECK_SIGNER,        /* the signer grants what the core asks */
    CHECK_NO_OBSERVER,   /* crashes alone make no observer */
    CHECK_ADMITTED,      /* before it signs, a quorum has told a validator what it signed before */
    CHECK_BODY_STORED,   /* what is voted for is on disk, bundles and all */
    CHECK_IDLE,          /* nothing pending: the height stands still */
    CHECK_LAWFUL,        /* VOTE 3, for certified blocks */
    CHECK_TIME,          /* VOTE 6 */
    CHECK_BOUNDED,       /* queues, and what is sent */
    CHECK_COST,          /* what is sent follows from what is submitted */
    CHECK_EPOCH_PROOF,   /* by our own verifier, from genesis on */
    CHECK_ONE_SET,       /* one V_e per epoch */
    CHECK_PINNED,        /* nobody signs outside its epoch */
    CHECK_CONFIG,        /* VOTE 7, for certified blocks */
    CHECK_ONE_HOLDER,    /* a resource has at most one holder at a time */
    CHECK_PROMISE,       /* by the true time, no lease ends or passes on before its TTL is over */
    CHECK_TOKENS,        /* a later grant of a resource has a higher token; so with revisions */
    CHECK_QUEUE,         /* waiters get a lease in order, as soon as its end is recorded */
    CHECK_OUTCOME,       /* each lease event gets the outcome that is due */
    CHECK_SAME_RESULT,   /* of a block: on all hosts, whole or in parts, and in a replay */
    CHECKS_END,
};

const char *check_name(enum check check);

/* Votes that a core keeps of each validator. */
#define HEARD_VOTES 4u
#define HEIGHTS_MAX 4096u
/* More than a disaster cuts. */
#define PAST_LEASES 8u

struct checkers {
    bool has_failed;
    enum check what;
    char why[512];

    uint32_t committed[HEIGHTS_MAX]; /* by height, up to `height`: the block */
    uint64_t height;                 /* highest committed by anybody */
    uint64_t acknowledged;           /* highest height durable at who committed it */
    uint64_t requests;               /* committed */
    struct map signatures;           /* key, kind, rank -> block + 1, or what it said */
    struct map qcs;                  /* rank -> block */
    struct map heard;                /* by whom, of whom, kind, rank -> what it said */
    struct heard_newest {
        uint64_t boot, epoch, about;
        uint32_t what;
    } newest[2][NET_HOSTS_MAX][VALIDATORS_MAX]; /* timeout, checkpoint: by whom, of whom */
    struct heard_votes {
        uint64_t boot;
        struct rank ranks[HEARD_VOTES];
    } votes[2][NET_HOSTS_MAX][VALIDATORS_MAX]; /* commit votes second: by whom, of whom */
    struct sending {
        uint64_t window;
        uint32_t n;
    } sending[NET_HOSTS_MAX];
    bool must_accuse; /* the step under way has to */
    uint32_t must_accuse_key;
    uint32_t must_accuse_block; /* NO_BLOCK, or only if the core still holds it */
    struct term timed_out[VALIDATORS_MAX];
    struct term term[NET_HOSTS_MAX]; /* of each host's run */

    struct checked_leases leases;
    struct checked_leases past_leases[PAST_LEASES]; /* after the newest blocks, by height */
    uint64_t cut_token;                             /* the highest of a lost history */
    uint64_t cut_revision;                          /* likewise */

    uint32_t n_committed, n_certified, n_tcs;
    struct checked_cert {
        uint32_t block;
        struct rank rank; /* the certificate's: a later term may certify a block again */
    } with_cc[CERTIFICATES_MAX], certified[CERTIFICATES_MAX];
    struct checked_tc {
        struct term term;
        struct rank high;
    } tcs[ENTRIES_MAX];
};

void checkers_reset(struct world *world);

void check_fail(struct world *world, enum check what, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* check_sign.c */
void check_signed(struct world *world, const struct host *host, const struct intent *intent);
void check_accused(struct world *world, const struct host *host, const struct action *action);
/* check_bounded.c: of what waits there are n; false: too many. A core sends a message. */
bool check_fits(struct world *world, const struct host *host, const char *what, uint32_t n_max,
                uint32_t n);
void check_sends(struct world *world, const struct host *host);
/* One request came within so many milliseconds, and this was sent. */
void check_cost(struct world *world, const struct meter *meter, uint64_t ms);
/* Since healing this was sent, and so many blocks were made. */
void check_recovery(struct world *world, const struct meter *meter, uint32_t n_blocks);
/* Nothing came, one host hears nothing, and this was sent. */
void check_deaf(struct world *world, const struct meter *meter, uint64_t ms);

/* check_accuse.c: around the step that a message goes into. */
void check_hears(struct world *world, const struct host *host, const struct message *message);
void check_heard(struct world *world, const struct host *host, const struct message *message,
                 uint32_t boot);
/* A new run of the host begins. */
void check_booted(struct world *world, const struct host *host);
/* It may sign from now on. */
void check_admitted(struct world *world, const struct host *host);
void check_term(struct world *world, const struct host *host, struct term term);

/* check_cert.c: a certificate turned up, once each. */
void check_qc(struct world *world, const struct qc *qc);
void check_cc(struct world *world, const struct cc *cc);
void check_entry(struct world *world, const struct entry *entry);
/* By the rules alone, without common/pure/cert. */
bool independent_qc(const struct world *world, const struct qc *qc);
bool independent_cc(const struct world *world, const struct cc *cc);

/* check_epoch.c: a host enters by this proof; signs in that epoch; a block has a QC. */
void check_epoch_proof(struct world *world, const struct host *host,
                       const struct epoch_proof *proof);
void check_pinned(struct world *world, const struct host *host, uint64_t epoch);
void check_config(struct world *world, uint32_t block);

/* check_cut.c: a disaster goes back to this block. */
void check_cut(struct world *world, uint32_t root);
/* No token or revision that `lost` has seen may come again. */
void check_keep_tokens(const struct checkers *lost, struct checkers *kept);
/* A host commits or executes the block: is it a cut one? Only an old machine may. */
bool check_is_cut(struct world *world, const struct host *host, uint32_t block);
/* A host enters an epoch by this proof. */
void check_enters(struct world *world, const struct host *host, const struct epoch_proof *proof);

/* check_block.c: a block has a QC. */
void check_certified(struct world *world, uint32_t block);

/* check_clock.c, for runs with wrong clocks: a block has a QC. */
void check_true_time(struct world *world, uint32_t block);
/* Has block time followed the clocks ahead with this block? That may end any lease. */
bool check_has_jumped(const struct world *world, uint32_t block);
/* Until which virtual time a holder may rely on what this block grants; 0 in other runs. */
uint64_t check_promise_ms(const struct world *world, uint32_t block, uint64_t ttl_ms);
/* If a rewind was asked for, its first block is committed. */
bool check_is_rewound(const struct world *world);

/* check_chain.c */
void check_commit(struct world *world, const struct host *host, uint32_t block,
                  const struct commit_proof *proof);
void check_acknowledged(struct world *world, const struct host *host, uint32_t block);
void check_checkpoint(struct world *world, const struct host *host, const struct action *action);
/* After healing, when nothing is due any more. */
void check_end(struct world *world);

/* After healing: has any request waited too long? */
void check_served(struct world *world);
/* By how many terms the honest validator that has timed out furthest is mute, the present one
 * included; 0: all sign. */
uint64_t check_mute_terms(const struct world *world);

/* Is everything committed and executed everywhere that has to be? */
bool check_is_done(const struct world *world);

#endif
