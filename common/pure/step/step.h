/*
 * step - an event of a registered type, as it stands in a bundle and in the ledger.
 *
 * Pure. A step is an ordinary event record. Its type is the step's name, its schema is the digest
 * of a version of the definition, and its payload is the envelope below. Reading an envelope needs
 * no definition. Decoded spans borrow from the bytes.
 */
#ifndef APM2_STEP_H
#define APM2_STEP_H

#include "common/pure/event/event.h"

/* The envelope's fields besides `data`, encoded. */
#define STEP_ENVELOPE_BYTES_MAX 1024u

/* RETRACT takes a yes back, and CANCEL ends an approved request. */
enum step_vote { STEP_VOTE_NONE, STEP_VOTE_YES, STEP_VOTE_NO, STEP_VOTE_RETRACT, STEP_VOTE_CANCEL };
const char *step_vote_name(enum step_vote vote);
/* STEP_VOTE_NONE: there is no such vote. */
enum step_vote step_vote_named(struct span name);

/* Only `resource` is required. Other fields are absent when they are empty or zero. */
struct step_envelope {
    struct span resource; /* the object's name */
    struct span data;     /* one msgpack map, encoded */
    struct span state;    /* that the object has to be in afterwards */
    bool has_if_revision;
    uint64_t if_revision;  /* 0: the object does not exist */
    struct hash if_digest; /* hash_bytes of the object's value */
    struct span lease;     /* the resource of the lease with which the new state lapses */
    struct hash lease_id;  /* absent: the lease that is held now */
    uint64_t ttl_ms;       /* shortens the time after which the new state lapses */
    uint64_t before_ms;    /* the step takes effect only in a block before this time */
    enum step_vote vote;
    uint64_t request; /* with a vote: the revision of the object's last change that was no vote */
    uint64_t passes;  /* at least definition_passes, if that is above 1; only as the first member */
};

/* A step's name contains a dot, or is reserved for the shipped definitions. */
bool step_name_is_valid(struct span name);

/* Sets ret_envelope only if the verdict is PAYLOAD_OK. */
struct payload_fault step_envelope_decode(struct span payload, struct step_envelope *ret_envelope);
/* As rules 3 read it: without `passes`, and with only yes and no as votes. */
struct payload_fault step_envelope_decode_basic(struct span payload,
                                                struct step_envelope *ret_envelope);
/* Returns the size; 0: it does not fit. */
size_t step_envelope_encode(const struct step_envelope *envelope, uint8_t *out, size_t capacity);

/* The data, which is an empty map if the envelope has none. */
struct span step_data(const struct step_envelope *envelope);

struct step_head {
    struct span name;
    struct hash digest; /* of the definition */
    uint64_t hlc_wall_ms, hlc_counter;
};

/* An event record around an encoded envelope. Returns its size; 0: it does not fit. */
size_t step_event_encode(const struct step_head *head, struct span payload, uint8_t *out,
                         size_t capacity);

#endif
