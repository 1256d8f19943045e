/*
 * merge - puts the waiting requests of one key into one bundle, so that a busy caller pays for one
 * signature and one confirmation, and not for one each.
 *
 * The bundle is a request of its own, the carrier. It is never signed again: its outcome or failure
 * goes to its members, each of which then does what it would have done alone. All functions need
 * the engine's mutex.
 */
#ifndef APM2_LIBAPM2_MERGE_H
#define APM2_LIBAPM2_MERGE_H

#include "services/libapm2/engine/request.h"

/* It is one event of a type that may share a bundle, and its nonce means nothing. */
bool merge_takes(const struct request *request);
/* A request has been gathered. Any thread may call this. */
void merge_greet(struct engine *engine, uint64_t now_ms);
/* Signs the gathered requests that have waited long enough, as far as the window allows. */
void merge_flush(struct engine *engine);

/* The carrier has left for the first time. */
void merge_note_sent(struct merge *merge);
/* Brings a member's receipt up to date. */
void merge_inform(struct request *member);
/* Gives each member its part of the carrier's outcome. Frees the merge and the carrier. */
void merge_settle(struct merge *merge, const struct apm2_reply *reply);
/* A member is given up. If it was not sent yet, it never will be. */
void merge_leave(struct request *member);

#endif
