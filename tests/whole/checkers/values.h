/*
 * values - observed values that nodes show or prove, compared with those of the model.
 */
#ifndef APM2_WHOLE_VALUES_H
#define APM2_WHOLE_VALUES_H

#include "tests/whole/checkers/feeds.h"

/* The few ids for which all tenants and nodes compete. */
#define SHARED_PREFIX "w/"

/* The state of an anchor, or a node's live state on top of it. */
struct state_view {
    uint32_t anchor;             /* its place in past_feeds.anchors */
    const struct site *site;     /* nullptr: the anchored state alone */
    const struct tables *tables; /* of that site */
    uint64_t validators;         /* as that site knows them */
    const char *kind;            /* nullptr: all kinds */
};

/* `values` is a node's whole list of the prefix, or the entries of an anchor as a verifier reports
 * them. Returns the first difference, or nullptr. With --trace, it prints that value's items. */
const char *compare_values(const struct state_view *view, const char *prefix, const json_t *values);
/* `entries` are all of that id in the anchor, or of its `kind` unless that is nullptr, as a
 * verifier reports them. */
void check_proven(uint64_t anchor_number, const char *id, const char *kind, const json_t *entries);
/* Somebody has written to this value at the time that it shows. */
void check_written(const json_t *value);
/* `late` is a node's whole list of the shared ids. It has each write that reached the anchors
 * behind the horizon, or is overdue for lack of witnesses. */
void check_late(uint32_t anchor, const json_t *late);

/* An id with an anchored report that nodes have no reason to leave without witnesses, or nullptr.
 */
const char *find_unendorsed(void);
/* The node has carried an anchored report that lacks witnesses, and no anchor has found that report
 * overdue yet. Until one does, only this node shows it. */
bool shows_unconfirmed(const struct site *site);

#endif
