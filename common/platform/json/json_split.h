/*
 * json_split - cuts a text into its JSON values: one on each line, pretty-printed one after the
 * other, or the items of arrays.
 *
 * jansson finds where each value ends. Only one value is parsed at a time, so a long array takes no
 * more memory than its largest item.
 */
#ifndef APM2_JSON_SPLIT_H
#define APM2_JSON_SPLIT_H

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

#define JSON_PART_BYTES_MAX 1048576u

/* Begin with only `rest` set. */
struct json_split {
    struct span rest; /* borrowed */
    int line, column; /* at which `rest` begins, from 0 */
    bool is_in_array;
    struct error_detail flaw; /* why the text cannot be read on, and where; empty: it can */
};

struct json_part {
    struct span text;
    uint64_t line; /* on which it begins, from 1 */
};

/* False at the end of the text, and at a flaw. */
bool json_split_next(struct json_split *split, struct json_part *ret_part);

#endif
