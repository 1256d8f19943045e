/*
 * submitter - the way to write: who signs, in which session, and bundles followed to their end.
 *
 * A bounded window of bundles is under way at once. The library's engine signs each as it enters
 * the window, sends it again and turns to other nodes.
 *
 * Nonces are random: what else the key signs, here or elsewhere, now or later, disturbs
 * nothing.
 *
 * Owns nothing it is given. Bundles and their outcomes are in the batches.
 */
#ifndef APM2_CLI_SUBMITTER_H
#define APM2_CLI_SUBMITTER_H

#include "services/cli/ops/cluster/session.h"

enum batch_state {
    BATCH_UNDECIDED, /* not sent, or the time was over: it may still be ordered */
    BATCH_FINAL,     /* codes */
    BATCH_EXPIRED,   /* never ordered */
    BATCH_REFUSED,   /* at admission: why */
};

/* Events signed together. A file may make millions of these, so what few of them need is a pointer.
 */
struct batch {
    struct batch_event {
        struct apm2_event *event;
        uint64_t line; /* of the input */
    } *events;
    uint32_t n_events;
    enum batch_state state;
    struct apm2_bundle *bundle; /* once signed: only its id */
    uint64_t sent_us;           /* the first time */
    uint64_t latency_us;        /* to the outcome */
    uint32_t n_told;        /* UNDECIDED: validators that told an outcome, but too few the same */
    uint64_t expiry_height; /* it takes effect below this one or never */
    uint64_t height;
    uint8_t *codes;                   /* FINAL: one per event */
    struct apm2_lease *lease;         /* FINAL: of the first event's resource; nullptr: free */
    char *note;                       /* as in struct apm2_receipt; nullptr: none */
    struct apm2_error_detail *detail; /* why it is not final; nullptr: no reason was given */
};

/* Empty if it has none. */
static inline const struct apm2_error_detail *batch_detail(const struct batch *batch)
{
    static const struct apm2_error_detail none;

    return batch->detail != nullptr ? batch->detail : &none;
}

struct batches {
    struct batch *list;
    uint32_t n;
};

/* Everything that the command writes to the ledger goes through one of these. It owns nothing. */
struct submitter {
    struct target target;
    struct session *session;
    struct apm2_cluster *chain; /* these two are the session's */
    struct apm2_key *key;
    uint64_t expiry_heights;
    uint64_t timeout_ms;  /* the longest time without any progress */
    bool outlasts_outage; /* the command waits anyway, so it begins even if no node answers */
    /* Called now and then by submitter_run; may be nullptr. */
    void (*progress)(void *context, const struct batch *batches, uint32_t n_done);
    void *context;

    /* Of the last call that submitter_await has ended. */
    struct apm2_receipt receipt;
    uint64_t revision;
    uint8_t code; /* the outcome that rejected it, or APPLIED */
};

struct submit_totals {
    uint64_t applied, rejected, expired, refused, undecided; /* events */
    uint64_t elapsed_us;
};

/* Reads the cluster's files and the key. Only the target's node is used, if it names one. */
[[nodiscard]] enum apm_err submitter_prepare(const struct target *target,
                                             struct session_terms terms,
                                             struct submitter *ret_submitter,
                                             struct command_error *ret_error);
/* Connects the session, unless that has been done. DENIED: no node knows the key. */
[[nodiscard]] enum apm_err submitter_connect(const struct submitter *submitter,
                                             struct command_error *ret_error);
/* Does both. */
[[nodiscard]] enum apm_err submitter_open(const struct target *target,
                                          struct submitter *ret_submitter,
                                          struct command_error *ret_error);

/* Frees the batches with their events and outcomes. */
void batches_release(struct batches *batches);

/* Has an event this outcome, or did a node refuse the bundle because one would have it? */
bool batch_has_outcome(const struct batch *batch, uint8_t code);

/* Notes what became of the batch. `codes` has one for each event if the receipt is final. */
void batch_take_receipt(struct batch *batch, const struct apm2_receipt *receipt,
                        const uint8_t *codes);

/* Returns once every batch has come to its end or nothing has moved for timeout_ms.
 * An error only when it could not begin. */
[[nodiscard]] enum apm_err submitter_run(const struct submitter *submitter,
                                         const struct batches *batches,
                                         struct submit_totals *ret_totals,
                                         struct command_error *ret_error);

#endif
