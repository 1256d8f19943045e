/*
 * fault - why a definition, a payload or a new version is refused.
 *
 * Pure. The kind is part of the rules and the same on every node. The texts are for people: they
 * are one printable line, and never repeat a string from a payload other than a field's name.
 */
#ifndef APM2_SCHEMA_FAULT_H
#define APM2_SCHEMA_FAULT_H

#include "common/pure/base/ids.h"

enum schema_flaw {
    SCHEMA_FLAW_MALFORMED,    /* not a value in canonical form: see value.h */
    SCHEMA_FLAW_TOO_LARGE,    /* too long, too deep or too many */
    SCHEMA_FLAW_KEYWORD,      /* a keyword, or a form of one, that the language does not have */
    SCHEMA_FLAW_LIFE_CYCLE,   /* states, steps or approvers that do not fit together */
    SCHEMA_FLAW_NAME,         /* a built-in, retired or ill-formed name */
    SCHEMA_FLAW_MISMATCH,     /* a payload that its schema does not accept */
    SCHEMA_FLAW_INCOMPATIBLE, /* a version that does not accept all that the last one did */
};

struct schema_fault {
    enum schema_flaw flaw;
    char where[112]; /* "lines[2].sku", "steps.shop.Placed.payload.anyOf"; "": the whole */
    char why[176];   /* "must be at most 100" */
};

/* "lines[2].sku: must be at most 100" */
struct schema_fault_text {
    char text[292];
};
struct schema_fault_text schema_fault_text(const struct schema_fault *fault);

/* Puts a name before `where`, as in "data.lines[2].sku". Like all that follow, it does nothing
 * without a fault, and returns false so that a failing check can return it. */
bool schema_fault_in(struct schema_fault *fault, const char *name);
bool schema_fault_in_field(struct schema_fault *fault, struct span name);
bool schema_fault_in_item(struct schema_fault *fault, uint32_t index);

/* Begins a fault, with an empty `where`. */
bool schema_fail(struct schema_fault *fault, enum schema_flaw flaw, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The arguments of "%.*s". */
#define SCHEMA_NAME(span) (int)(span).size, (const char *)(span).data

#endif
