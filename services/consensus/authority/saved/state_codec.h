/*
 * state_codec - the saved form of the executed state; private to the authority.
 *
 * Entries are written field by field and slot by slot, with their free lists in order: slot numbers
 * decide the order of records (clean_up in lease_end.c). Hash indexes, heaps and the keys of
 * entries are not written, but built again. What genesis fixes is not written either.
 *
 * The form of a state under released rules never changes, because validators with different
 * programs certify it together. A later field is written only under the rules that bring it.
 *
 * Links are checked in both directions: loading refuses what could lead outside an array or round
 * in a circle, and saving never produces a state that loading would refuse.
 */
#ifndef APM2_AUTHORITY_STATE_CODEC_H
#define APM2_AUTHORITY_STATE_CODEC_H

#include "services/consensus/authority/state/validator_set.h"

/* Fails to compile when a struct gains a field, so that nobody forgets to save it. */
#define CODEC_COVERS(type, bytes)                                                                  \
    static_assert(sizeof(type) == (bytes), "save every field of " #type ", then update its size")

struct party_mark;
void party_mark_codec(struct codec *codec, struct party_mark *mark);

/* All of it. A loading codec needs both as authority_prepare leaves them. */
void state_codec(struct codec *codec, struct authority *authority, struct ledger *ledger);

struct table_form {
    void (*entry)(struct codec *codec, struct authority *authority, uint32_t slot);
    /* For a loaded entry: its key, and then whatever else has to find it. */
    struct hash (*key)(const struct authority *authority, uint32_t slot);
    void (*index)(struct codec *codec, struct authority *authority,
                  uint32_t slot); /* may be nullptr */
};

/* n_touched has been through the codec before, since entries link to other tables. */
void table_codec(struct codec *codec, struct authority *authority, struct table *table,
                 const struct table_form *form);

static inline void space_codec(struct codec *codec, const struct authority *authority,
                               uint32_t *space)
{
    codec_count(codec, space, authority->n_spaces - 1);
}

/* A text that is kept in a struct names. Loading returns it in `buffer`, which has `max` of them.
 */
struct span name_codec(struct codec *codec, struct span saved, uint8_t *buffer, uint32_t max);

void capabilities_codec(struct codec *codec, struct authority *authority); /* and actors */
void leases_codec(struct codec *codec, struct authority *authority);       /* and queues */
void objects_codec(struct codec *codec, struct authority *authority);
void types_codec(struct codec *codec, struct authority *authority);
void validators_codec(struct codec *codec, struct validators *validators);
void voids_codec(struct codec *codec, struct voids *voids);

#endif
