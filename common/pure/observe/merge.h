/*
 * merge - how records and reports change the entries of the state (entry.h).
 *
 * Pure: the caller's map holds the entries. The same entries, records and settings give the same
 * bytes, which anchors rely on. Records in another order give the same values, and for nodes'
 * records those of common/pure/fold.
 */
#ifndef APM2_OBSERVE_MERGE_H
#define APM2_OBSERVE_MERGE_H

#include "common/pure/observe/entry.h"
#include "common/pure/observe/report.h"

#define MERGE_LATE_KEPT_MS (7u * 86400000ull)

/* Entries that the map hands out stay valid until the call of this module returns, or during a
 * walk until the visit does. */
typedef void entry_visit(void *context, struct span key, const struct wire_state_entry *entry);
struct entry_map {
    void *context;
    bool (*get)(void *context, struct span key, struct wire_state_entry *ret_entry);
    /* NULL deletes. */
    void (*put)(void *context, struct span key, const struct wire_state_entry *entry);
    /* Visits the keys from `from` to below `to`. A visit may change its own key, and keys outside.
     */
    void (*walk)(void *context, struct span from, struct span to, entry_visit *visit,
                 void *visitor);
    /* The key is about to be read. */
    void (*expect)(void *context, struct span key);
};

struct merge {
    struct entry_map map;
    uint64_t anchor; /* that is being computed; 0: the live state */
    uint64_t now_ms;
    uint64_t horizon_ms, node_horizon_ms;
    /* Marks of the validators of the last anchor, and of the present ones. A removal takes effect
     * when more than f of them have carried it, so an honest node has checked the right. */
    struct span validators[2];
    /* Two different values have competed. May be NULL. */
    void (*displaced)(void *context, const struct wire_state_entry *winner,
                      const struct wire_state_entry *loser);
    void *context;
    bool is_planning; /* change nothing, and only tell the map which keys to expect */
    uint64_t n_late;  /* counts up */
    uint64_t due_ms;  /* is lowered to when a held entry is due */
};

/* A node's own record, whose leaf is `id`. */
void merge_record(struct merge *merge, const struct wire_feed_record *record, const struct hash *id,
                  bool has_known_schema);
/* The caller has checked the signature. Returns true if the report contains a removal. */
bool merge_report(struct merge *merge, const struct wire_feed_record *record,
                  const struct carried *carried);
/* Lets the held entries in whose time has come. */
void merge_release(struct merge *merge);
/* Forgets what only reports before the new horizon would need. */
void merge_expire(struct merge *merge, uint64_t horizon_ms);

/* Has the validator with this mark carried a removal of the entry? Others may still have to. */
bool merge_has_carried_removal(struct entry_map map, const struct wire_state_entry *entry,
                               uint64_t mark);

/* The entry of a report's item, without its source and its file's hash. */
struct wire_state_entry merge_entry_of(const struct wire_signed_report *report,
                                       const struct wire_reported *item);

#endif
