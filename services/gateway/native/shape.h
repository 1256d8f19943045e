/*
 * shape - the form of a JSON value in a request or an answer.
 *
 * A request is checked against its shape, and the OpenAPI file is printed from the same shapes, so
 * the two cannot differ. Shapes are constant tables.
 */
#ifndef APM2_NATIVE_SHAPE_H
#define APM2_NATIVE_SHAPE_H

#include <jansson.h>

#include "common/platform/keys/caller_grants.h"
#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

/* Many readers of JSON hold no larger integer. */
#define SHAPE_NUMBER_MAX UINT64_C(9007199254740991)

enum shape_kind { SHAPE_NUMBER, SHAPE_FLAG, SHAPE_TEXT, SHAPE_ARRAY, SHAPE_OBJECT, SHAPE_ANY };

/* `pattern` and `fits` accept the same texts. No text may contain U+0000, and a nullptr `fits`
 * demands no more than that. */
struct text_form {
    const char *pattern;
    bool (*fits)(const char *text);
    const char *words; /* complete "must be ..." */
};

struct member {
    const char *name;
    const struct shape *shape;
    bool is_required;
    const char *text;
    const char *excludes; /* a member that may not be given together with this one */
};

struct shape {
    enum shape_kind kind;
    const char *title; /* its name among the OpenAPI file's schemas; nullptr: it is written out */
    uint64_t min, max; /* of a number, or of how many characters, items or members; max 0: any */
    bool is_signed;    /* a number, which may also be as low as -max */
    bool is_nullable;  /* only in answers */
    bool is_confined;  /* a name, which has to begin with a prefix of the caller */
    const struct text_form *form;
    const char *const *choices; /* of a text, up to a nullptr; with a `form`, either will do */
    const struct shape *items;
    const struct member
        *members;        /* up to one without a name; nullptr: an object with any members */
    const char *example; /* JSON */
};

/* clang-format off */
#define MEMBERS(...) ((const struct member[]){__VA_ARGS__, {}})
#define MUST_HAVE(name, shape, text) {name, &(shape), true, text, nullptr}
#define MAY_HAVE(name, shape, text) {name, &(shape), false, text, nullptr}
#define MAY_HAVE_UNLESS(other, name, shape, text) {name, &(shape), false, text, other}
#define OBJECT_OF(name, ...) \
    {.kind = SHAPE_OBJECT, .title = (name), .members = MEMBERS(__VA_ARGS__)}
#define ARRAY_OF(shape, least, most) \
    {.kind = SHAPE_ARRAY, .items = &(shape), .min = (least), .max = (most)}
#define ONE_OF(...) {.kind = SHAPE_TEXT, .choices = (const char *const[]){__VA_ARGS__, nullptr}}
/* clang-format on */

enum shape_verdict {
    SHAPE_FITS,
    SHAPE_MALFORMED,
    SHAPE_FOREIGN, /* well formed, but a confined name is not the caller's */
};

/* An object may have no members but those of its shape. The detail names the member. */
enum shape_verdict shape_check(const struct shape *shape, const json_t *value,
                               const struct caller_grants *grants, struct error_detail *ret_detail);

/* A new object, in which a query's texts have the types of the shape's members: "5" becomes 5, and
 * "a,b" an array. A text that cannot be converted stays as it is, for shape_check to refuse. */
json_t *shape_read_query(const struct shape *shape, const json_t *query);

#endif
