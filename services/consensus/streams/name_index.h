/*
 * name_index - keeps the index of names (common/pure/stream/name_run.h) for all stored blocks.
 *
 * New blocks go into a run in memory, which is stored when it is full. Stored blocks that no run
 * covers are read and indexed in the background: after a start, an upgrade, an import or a refill.
 * The index only saves time. Where it has a gap, a reader gets every block.
 */
#ifndef APM2_NAME_INDEX_H
#define APM2_NAME_INDEX_H

#include "common/pure/stream/name_run.h"
#include "services/consensus/reads/reads.h"

struct name_run {
    uint64_t first, last; /* `first` 0: there is none */
    struct hash block;    /* the last one */
    uint64_t block_bytes;
    struct buf postings;
};

struct name_index {
    struct reads *reads; /* borrowed: the store and the executed state */

    struct name_run newest; /* of the blocks that are being executed */
    struct name_run sealed; /* waits for the store */
    struct name_run older;  /* fills a gap, up to `gap_last` */
    uint64_t gap_last;
    uint64_t floor, checked; /* stored runs cover the blocks between these two */

    struct name_run *written; /* on its way to the store, or nullptr */
    bool is_reading;
    uint64_t asked_height, asked_ms, rest_until_ms;
    uint64_t
        failed_until_ms; /* a statement that fails costs a connection, so none is sent before */
};

/* For each executed block. */
void name_index_on_block(struct name_index *index, const struct ledger_block *block,
                         const struct hash *id, struct span outcomes);
void name_index_turn(struct name_index *index, uint64_t now_ms);
uint64_t name_index_deadline(const struct name_index *index);
/* After the store has ended. All zero is fine too. */
void name_index_stop(struct name_index *index);

/* Asks the store for the runs of a search. Fails as store_ask, and with BUSY after a failure. */
[[nodiscard]] enum apm_err name_index_ask(struct name_index *index,
                                          const struct name_search *search, db_done *done,
                                          void *context);
/* Searches that answer, and then the runs in memory. */
void name_index_search(struct name_index *index, struct name_search *search, enum apm_err err,
                       const struct db_rows *rows);

#endif
