/*
 * roster - who this node is, and which validators, namespaces and schemas its cluster has.
 */
#ifndef APM2_ANTI_ENTROPY_ROSTER_H
#define APM2_ANTI_ENTROPY_ROSTER_H

#include "common/platform/keys/membership.h"
#include "common/pure/feed/feed.h"
#include "common/pure/ledger/ledger.h"
#include "common/pure/observe/space_set.h"

struct feed_roster {
    struct genesis *genesis;
    struct ledger *ledgers;         /* the names of all namespaces; nothing else in it is used */
    struct membership_view members; /* in force; this node itself may stand behind them */
    struct space_set joint;         /* the joint namespaces, as consensus last told them */
    uint32_t self;
    struct sign_pair feed_key;
};

const char *feed_roster_name_of(const struct feed_roster *roster, uint32_t validator);
/* The validator of this name; n_validators: none. */
uint32_t feed_roster_index_of(const struct feed_roster *roster, struct span name);
/* True if the rules in force allow reports and anchors. */
bool feed_roster_has_reports(const struct feed_roster *roster);
/* Why the record is held for good, whoever wrote it. */
enum feed_held feed_roster_held(const struct feed_roster *roster,
                                const struct wire_feed_record *record);

#endif
