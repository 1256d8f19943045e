/*
 * roster - who the validators of the epoch in force are, and which of them this node is.
 *
 * Data that every part of the node reads. Only epochs/ decides when it changes.
 *
 * *Guests* are peers that are not validators of this epoch: candidates, and those that left with
 * the last one. They stand behind the validators among the cards and on the bus, from the highest
 * index down. The very last place is this node's own as long as it is a guest itself.
 */
#ifndef APM2_CONSENSUS_ROSTER_H
#define APM2_CONSENSUS_ROSTER_H

#include "common/platform/keys/membership.h"

/* The place of this node among the cards while it is not a validator. */
#define SELF_AS_GUEST (VALIDATORS_MAX - 1u)

struct roster {
    const struct genesis *genesis;
    struct membership *members; /* of the epoch in force, and the guests behind them */
    uint32_t self;              /* this node's place among the cards, validator or not */
    struct card card;           /* this node's own */
    struct key key;             /* the one that its signer holds */
    uint64_t entered_ms;        /* when the epoch began here; 0: it was in force at the start */
};

struct roster_config {
    const struct genesis *genesis; /* borrowed for the roster's life */
    struct key key;
    const char *key_file; /* this node's card lies beside it */
    const char *run_dir;
};

/* The validators as this node knew them when it last ran. False: this node has no card. */
bool roster_open(struct roster *roster, const struct roster_config *config,
                 struct error_detail *ret_detail);
/* All zero is fine too. */
void roster_close(struct roster *roster);

/* Copies the members, and finds this node's place among them. */
void roster_replace(struct roster *roster, const struct membership *members);
void roster_begin_epoch(struct roster *roster, uint64_t now_ms);

/* "" if nobody stands at this place. */
const char *roster_name_of(const struct roster *roster, uint32_t validator);
/* Of a set, a bit each: "n1, n2 and n4"; "nobody". */
void roster_names_of(const struct roster *roster, uint64_t set, char *text, size_t capacity);

#endif
