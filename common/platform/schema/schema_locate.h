/*
 * schema_locate - reads the files of a definition, and finds what a $ref means.
 *
 * A reference leads into its own file or to another local one. Nothing is fetched from the network.
 */
#ifndef APM2_SCHEMA_LOCATE_H
#define APM2_SCHEMA_LOCATE_H

#include <jansson.h>

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

#define SCHEMA_FILE_BYTES_MAX (16u * MIB)

/* JSON or YAML, as a new reference. The detail does not name the file. After success it is empty,
 * or has the doubt of yaml_input_parse. */
[[nodiscard]] enum apm_err schema_text_parse(const char *path, struct span text, json_t **ret_json,
                                             struct error_detail *ret_detail);

/* Owns all that scopes point to. */
struct schema_library {
    json_t *files, *texts;
    size_t n_bytes, n_values, n_searched, n_examined;
    struct error_detail doubt; /* about one of the files, with its name; see yaml_input.h */
};
struct schema_library schema_library_new(void);
void schema_library_release(struct schema_library *library);

/* A schema with what it inherits from its surroundings. */
struct schema_scope {
    json_t *schema;
    const char *path;
    json_t *file;
    json_t *top;      /* the payload, or else the file */
    json_t *resource; /* the nearest schema with an $id, or `top` */
    const char *base; /* its address */
    bool is_old;      /* draft 7 or earlier, where the keywords beside $ref mean nothing */
};

struct schema_scope schema_scope_of(struct schema_library *library, const char *path, json_t *file,
                                    json_t *top);
struct schema_scope schema_scope_enter(struct schema_library *library, struct schema_scope outer,
                                       json_t *schema);

/* False: the detail says why it leads nowhere. */
bool schema_locate(struct schema_library *library, const struct schema_scope *from,
                   const char *reference, struct schema_scope *ret_target,
                   struct error_detail *ret_detail);

#endif
