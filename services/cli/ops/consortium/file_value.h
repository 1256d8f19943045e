/*
 * file_value - one value in a consortium's file, and the functions that walk and read such
 * values.
 *
 * Only consortium_file_read.c uses them. A function that reads or checks a value and returns
 * false has filled in the error, which names the value's place.
 */
#ifndef APM2_CLI_FILE_VALUE_H
#define APM2_CLI_FILE_VALUE_H

#include "services/cli/ops/consortium/consortium_file.h"

/* A list of field names for file_value_has_only. */
#define NAMES(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* A value and its place in the file. `json` is nullptr if the value is absent. */
struct file_value {
    struct consortium_file *file;
    struct command_error *error;
    json_t *json;
    const char *place;
    const char *name; /* its key in the enclosing mapping */
};

/* Fills in the error for this value from a printf format, and evaluates to false. */
#define REFUSE(value, ...)                                                                         \
    ((void)file_refuse((value).file, (value).error, (value).place, __VA_ARGS__), false)

/* Frees `text`, and returns a copy that lives as long as the parsed file. */
const char *file_value_keep(struct file_value value, char *text);
struct file_value file_value_field(struct file_value value, const char *name);
/* True if the value is absent or null. */
bool file_value_is_empty(struct file_value value);
/* A value that is no list counts as a list of one item, and an empty value as a list of none. */
size_t file_value_n_items(struct file_value list);
struct file_value file_value_item(struct file_value list, size_t i);
/* Calls `read` for each field of the mapping. */
bool file_value_read_mapping(struct file_value mapping, bool (*read)(struct file_value value));
/* Refuses any field that is not in `known`, a list that ends with nullptr. */
bool file_value_has_only(struct file_value mapping, const char *const *known);
bool file_value_read_text(struct file_value value, const char **ret_text);
/* If the value is absent, these two succeed and leave the result unchanged. A number must be from 1
 * to `max`. */
bool file_value_read_number(struct file_value value, uint64_t max, uint64_t *ret_number);
bool file_value_read_flag(struct file_value value, bool *ret_flag);
/* Resolves a path relative to the consortium's file. */
const char *file_value_path_of(struct file_value value, const char *name);
/* True if the text is meant as a key itself (PEM, an SSH line or hex), and not as a file's name. */
bool file_value_is_inline_key(const char *text);
/* Gets the public key from `text`, which is an inline key or a file's name. `value` supplies the
 * place for errors. */
bool file_value_parse_key(struct file_value value, const char *text, struct key *ret_key);
bool file_value_read_key(struct file_value value, struct key *ret_key);
bool file_value_check_prefix(struct file_value value, const char *prefix);
/* Reads a list of rights into the form of `rights` in struct terms. */
bool file_value_read_rights(struct file_value list, const char **ret_rights);

#endif
