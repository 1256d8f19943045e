/*
 * party_json - a party (common/pure/event/party.h) as JSON, and as text for people.
 *
 * The JSON is {"member", "key", "login", "signers"}, without the parts that are not known. T0 is
 * the member "t0", which is no valid name of another, and has no key.
 */
#ifndef APM2_PARTY_JSON_H
#define APM2_PARTY_JSON_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/pure/event/party.h"

/* A new reference. nullptr: the party is not set. */
json_t *party_json(const struct party *party);

/* False: the JSON is not exactly what party_json writes for a valid party. The result borrows from
 * the JSON and from `room`. */
bool party_of_json(const json_t *json, struct key room[PARTY_SIGNERS_MAX], struct party *ret_party);

/* {"member", "member_after", "login", "login_after"}, as a new reference. */
json_t *tenure_json(const struct key_tenure *tenure);
/* Borrows from the JSON, which may be nullptr. */
struct key_tenure tenure_of_json(const json_t *json);

/* Enough for any party: a subject of only escapes, or all signers. */
#define PARTY_TEXT_BYTES_MAX (5u * KIB)

/* Appends `key KEY of member bolt, login "SUBJECT"`, or `T0, signed by KEY and KEY`. The member
 * comes before anything that it has chosen itself. */
void party_say(const json_t *party, struct buf *out);

#endif
