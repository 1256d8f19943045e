/*
 * execution - the inside of struct execution, which execution.c makes, saves and loads, and with
 * which execute.c runs blocks. Private to this folder.
 */
#ifndef APM2_AUTHORITY_EXECUTION_H
#define APM2_AUTHORITY_EXECUTION_H

#include "services/consensus/authority/apply/lock_key.h"
#include "services/consensus/authority/apply/rewind.h"
#include "services/consensus/authority/block/execute.h"
#include "services/consensus/authority/object/creator.h"

/* In the outcomes, before the derived facts: the version, the codes, and three heads. */
#define OUTCOMES_HEAD_MAX (BLOCK_EVENTS_MAX + 32u)

/* Where a block's results are put together. */
struct pages {
    uint8_t *codes;      /* BLOCK_EVENTS_MAX */
    uint64_t *revisions; /* likewise */
    uint8_t *outcomes;   /* OUTCOMES_HEAD_MAX, then OUTCOMES_BYTES_MAX for the derived facts */
};

/* One way through a block. */
struct run {
    struct execution *execution;
    struct wire_header header;
    const struct bundle_view *bundles;
    uint32_t n_bundles;
    uint32_t n_executed; /* of them */
    struct rewind_walk rewind;
    struct creator_walk creators;
    struct lock_key_walk lock_keys;
    struct vacancy vacancy;
    struct derived derived;
    bool is_config;
    uint32_t n_events;
    uint32_t n_applied;
    uint32_t ends_left; /* of BLOCK_EXPIRIES_MAX */
    uint32_t object_ends_left;
    uint64_t transactions_cost; /* in the present bundle */
    bool is_recording;          /* all are executed, and their records are being appended */
    struct ledger_block block;
    struct replay replay;
};

struct execution {
    struct authority authority;
    struct pages pages;
    struct ledger ledger;
    uint64_t height;
    struct hash state_root;
    bool is_running; /* a block has been begun */
    struct run run;
    struct executed executed;
    struct execution_observer observer;
};

#endif
