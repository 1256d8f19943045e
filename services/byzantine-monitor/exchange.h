/*
 * exchange - publishes evidence to the other nodes and reads theirs.
 *
 * Both over the observations of apm2-anti-entropy
 * (common/platform/service/observation_client.h), namespace `evidence`. What is proven here
 * is published under the offence's id. What others published is read by cursor, checked, and
 * kept only if it proves something. The cursor moves in the same transaction.
 *
 * Signed messages that lost are published, too: votes and proposals that are not in the
 * chain. Another node may have received a contradicting message from the same validator, and
 * its consensus, which remembers what it received, pairs the two. While anti-entropy does not
 * run, both directions wait.
 */
#ifndef APM2_EXCHANGE_H
#define APM2_EXCHANGE_H

#include "common/platform/service/observation_client.h"
#include "common/pure/evidence/signed_message.h"
#include "common/pure/feed/feed_share.h"
#include "services/byzantine-monitor/store.h"

#define EXCHANGE_SPACE FEEDS_EVIDENCE
#define EXCHANGE_PROOF "EvidencePublished"
#define EXCHANGE_LOST "SignedMessageLost"

/* Messages that lost and wait to be published: the newest, in memory only. */
#define EXCHANGE_LOST_MAX 32u

/* Offences that others published recently, and that need not be published twice. */
#define EXCHANGE_HEARD 256u

struct monitor;
struct exchange_page;

struct exchange {
    struct observation_client *observe;
    uint64_t put;  /* the request under way; 0 = none */
    uint64_t list; /* the same */
    bool is_finding;
    bool is_keeping;
    uint64_t published; /* number of the newest row that is published, or need not be */
    uint64_t candidate; /* the row that is being published */
    uint64_t put_ms;    /* not before */
    uint64_t list_ms;
    struct {
        size_t size;
        uint8_t bytes[SIGNED_MESSAGE_BYTES_MAX];
    } lost[EXCHANGE_LOST_MAX];
    uint32_t n_lost;  /* oldest first */
    bool is_lost_put; /* what is being put is lost[0] */
    struct hash heard[EXCHANGE_HEARD];
    uint32_t n_heard;
    /* Evidence of an epoch that is not known here yet is read again later, from this cursor on. The
     * stored cursor stays there meanwhile. */
    bool has_deferred;
    uint64_t deferred_cursor;
    bool knows_more;            /* of the epochs, since the last page was asked for */
    struct exchange_page *page; /* being read */
};

[[nodiscard]] enum apm_err exchange_start(struct monitor *monitor);
void exchange_stop(struct monitor *monitor);
/* This node's consensus received it, and it is not in the chain. */
void exchange_lost(struct monitor *monitor, struct span message);
/* More is known about the epochs: what came too early is read again. */
void exchange_reconsider(struct monitor *monitor);
void exchange_turn(struct monitor *monitor, uint64_t now_ms);
uint64_t exchange_deadline_ms(const struct monitor *monitor);

#endif
