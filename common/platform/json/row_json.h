/*
 * row_json - a row as a JSON object.
 *
 * Written as text, because a list may have a million rows, and jansson needs 2 KB for each.
 */
#ifndef APM2_ROW_JSON_H
#define APM2_ROW_JSON_H

#include "common/platform/os/buf.h"
#include "common/pure/read/row.h"

/* Appends it to an open array, after a comma unless it is the first element. */
void row_json_append(const struct row *row, struct buf *array);

#endif
