/*
 * charter_entry - one value in a consortium's file, and the ways to read it.
 *
 * Private to the reader of that file. A function that returns false has filled in the error, which
 * names the value's place.
 */
#ifndef APM2_CLI_CHARTER_ENTRY_H
#define APM2_CLI_CHARTER_ENTRY_H

#include "services/cli/consortium/charter.h"

#define NAMES(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* A value of the file and its place. `json` is nullptr if the value is absent. */
struct entry {
    struct charter *charter;
    struct command_error *error;
    json_t *json;
    const char *place;
    const char *name; /* in its mapping */
};

#define REFUSE(node, ...)                                                                          \
    ((void)charter_refuse((node).charter, (node).error, (node).place, __VA_ARGS__), false)

/* Consumes the text, and returns a copy that lives as long as the charter. */
const char *entry_keep(struct entry node, char *text);
struct entry entry_field(struct entry node, const char *name);
bool entry_is_empty(struct entry node);
/* A single value stands for a list of one. */
size_t entry_n_items(struct entry list);
struct entry entry_item(struct entry list, size_t i);
bool entry_read_mapping(struct entry mapping, bool (*read)(struct entry entry));
bool entry_has_only(struct entry mapping, const char *const *known);
bool entry_read_text(struct entry node, const char **ret_text);
/* An absent number stays as it is. */
bool entry_read_number(struct entry node, uint64_t max, uint64_t *ret_number);
/* An absent flag stays as it is. */
bool entry_read_flag(struct entry node, bool *ret_flag);
const char *entry_path_of(struct entry node, const char *name);
bool entry_is_inline_key(const char *text);
bool entry_parse_key(struct entry node, const char *text, struct key *ret_key);
bool entry_read_key(struct entry node, struct key *ret_key);
bool entry_check_prefix(struct entry node, const char *prefix);
bool entry_read_rights(struct entry list, const char **ret_rights);

#endif
