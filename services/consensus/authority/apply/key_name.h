/*
 * key_name - the names that people see beside keys.
 *
 * Pure; private to the authority. A name decides nothing, and outlasts its key's capabilities, so
 * that history stays readable. From RULES_ENDLESS_VERSIONS on, such a name is forgotten when a new
 * one needs its room. A key can name neither itself nor, by way of a grant, a stranger.
 */
#ifndef APM2_AUTHORITY_KEY_NAME_H
#define APM2_AUTHORITY_KEY_NAME_H

#include "services/consensus/authority/state/state.h"

bool key_name_is_valid(struct span name);
/* Was it given one, or has it inherited one by a rotation? */
bool key_has_name(const struct authority *authority, uint32_t space, const struct key *key);
/* What counts against KEY_NAMES_MAX for the root's child that is nearest to a refusal. */
uint32_t key_names_highest_load(const struct authority *authority, uint32_t space);

enum outcome key_name(const struct act *act);
/* The outcome that it would have. Changes nothing. */
enum outcome key_name_judge(const struct act *act);

/* As in seat.h. */
void key_names_follow_rotation(struct authority *authority, const struct key *from,
                               const struct key *to);
void key_names_follow_past_rotations(struct authority *authority);

#endif
