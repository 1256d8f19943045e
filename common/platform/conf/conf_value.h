/*
 * conf_value - one setting's value: from text, within the table's bounds, and back.
 *
 * The inner half of conf: only conf*.c includes it. A value owns its text.
 */
#ifndef APM2_CONF_VALUE_H
#define APM2_CONF_VALUE_H

#include "common/platform/conf/conf.h"

struct conf_value {
    uint64_t number; /* u64, ms, bytes, bool, index of a word */
    char *text;      /* string, path, conninfo, retention; otherwise nullptr */
    char *origin;
};

struct conf {
    struct conf_value values[SETTING_END];
};

/* False: `why` then says what is wrong with the text and what is allowed. The caller adds the
 * origin. */
bool conf_value_parse(const struct conf_setting *setting, const char *text,
                      struct conf_value *ret_value, struct buf *why);

/* False: the text is not "all", nor a duration or a size above 0. */
bool conf_retention_read(const char *text, struct retention *ret_retention);

/* As one would write it in a file: "1s", "64MiB". */
void conf_value_print(const struct conf_setting *setting, const struct conf_value *value,
                      struct buf *ret_text);

#endif
