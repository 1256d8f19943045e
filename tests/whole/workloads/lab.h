/*
 * lab - the random events of tests/oracle/draw, among keys that only sign.
 *
 * They go to a namespace with root keys. A run with a consortium also has a joint namespace, whose
 * members these keys' companies are.
 */
#ifndef APM2_WORKLOADS_LAB_H
#define APM2_WORKLOADS_LAB_H

#include "common/pure/event/event.h"
#include "services/libapm2/apm2.h"

#define LAB_NAME "lab"
#define JOINT_NAME "joint"
#define LAB_OWNERS 2u

struct key lab_owner(uint32_t i);

/* Free the bundles with free(). One whose signer is joint_root_key gets T0's approval. */

/* A few events that fit the newest state. They often concern `seen_key`, which may be nullptr. The
 * result is nullptr if none was drawn. */
struct apm2_bundle *lab_draw_bundle(uint32_t space, const struct key *seen_key);
/* One given event. The signatures inside its payload are added. */
struct apm2_bundle *lab_make_bundle(uint32_t space, const struct key *signer, enum event_type type,
                                    const union event_payload *payload);

uint64_t lab_expiry_height(void);
/* bundles.c: sends them, checks the answers, and frees them. It waits for some seconds at most. */
void lab_send(uint32_t space, struct apm2_bundle **bundles, uint32_t n);
void lab_send_one(uint32_t space, const struct key *signer, enum event_type type,
                  const union event_payload *payload);

#endif
