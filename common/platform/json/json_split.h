/*
 * json_split - cuts a text into its JSON values: one on each line, pretty-printed one after the
 * other, or the items of arrays.
 *
 * It only finds where each value ends, in one pass; the caller parses the values. After a value
 * that is cut off it goes on with the next line that begins an object, so that all bad values of
 * a file can be counted.
 */
#ifndef APM2_JSON_SPLIT_H
#define APM2_JSON_SPLIT_H

#include "common/pure/base/ids.h"

enum json_split_place {
    JSON_SPLIT_OUTSIDE,
    JSON_SPLIT_AFTER_BRACKET,
    JSON_SPLIT_AFTER_ITEM,
    JSON_SPLIT_AFTER_COMMA,
};

struct json_split {
    struct span rest; /* borrowed */
    uint64_t line;    /* on which `rest` begins, from 1 */
    enum json_split_place place;
    const char *flaw; /* what is wrong with an array, on `line`; nullptr: nothing */
};

struct json_part {
    struct span text;
    uint64_t line; /* on which it begins */
};

struct json_split json_split_begin(struct span text);

/* False at the end of the text, and at a flaw. */
bool json_split_next(struct json_split *split, struct json_part *ret_part);

#endif
