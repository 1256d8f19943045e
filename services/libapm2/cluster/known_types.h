/*
 * known_types - the definitions that a cluster's steps are encoded with.
 *
 * One that is out of date may refuse a step, or make one that the validators refuse.
 * The caller then asks the validators again. Zeroed: none is known.
 */
#ifndef APM2_LIBAPM2_KNOWN_TYPES_H
#define APM2_LIBAPM2_KNOWN_TYPES_H

#include "common/platform/schema/step_json.h"

struct known_type {
    struct known_type *next;
    char space[ID_BYTES_MAX + 1];
    char prefix[EVENT_RESOURCE_MAX + 1];
    struct hash digest;
    struct definition *definition;
};

struct known_types {
    struct known_type *first;
};

/* The one that governs the object. nullptr: none is known. */
const struct known_type *known_types_find(const struct known_types *types,
                                          const struct step_address *address);
void known_types_forget(struct known_types *types, const struct step_address *address);
void known_types_release(struct known_types *types);

/* The arguments of the question "definitions" that finds it. A new reference. */
json_t *known_types_question(const struct step_address *address);
/* From the answer to that question. NOT_FOUND: no type is registered there. */
[[nodiscard]] enum apm_err known_types_learn(struct known_types *types, const char *space,
                                             const char *answer, struct error_detail *ret_detail);

#endif
