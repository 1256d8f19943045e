#include "common/platform/conf/conf_value.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/base/quote.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

static const struct unit *units_of(const struct conf_setting *setting)
{
    if (setting->type == CONF_duration) {
        return duration_units;
    }
    return setting->type == CONF_size ? size_units : no_units;
}

/* A number of the setting's type and unit. */
static void conf_number_print(const struct conf_setting *setting, uint64_t number,
                              struct buf *ret_text)
{
    for (const struct unit *unit = units_of(setting); unit->name != nullptr; unit++) {
        bool is_exact = number % unit->factor == 0 && (number > 0 || unit->factor == 1);
        if (is_exact) {
            buf_printf(ret_text, "%" PRIu64 "%s", number / unit->factor, unit->name);
            return;
        }
    }
}

static void say_range(const struct conf_setting *setting, struct buf *why)
{
    buf_text(why, "allowed is ");
    conf_number_print(setting, setting->min, why);
    buf_text(why, " to ");
    conf_number_print(setting, setting->max, why);
    if (setting->words != nullptr)
        buf_printf(why, ", or %s", setting->words);
}

static const char *form_of(enum conf_type type)
{
    switch (type) {
    case CONF_duration:
        return "a duration like " QUANTITY_DURATION_FORMS;
    case CONF_size:
        return "a size like " QUANTITY_SIZE_FORMS;
    case CONF_u64:
    case CONF_bool:
    case CONF_string:
    case CONF_path:
    case CONF_conninfo:
    case CONF_secret:
    case CONF_word:
    case CONF_retention:
        break;
    }
    return "a whole number";
}

static bool parse_number(const struct conf_setting *setting, const char *text,
                         struct conf_value *ret_value, struct buf *why)
{
    uint64_t number = 0;
    if (setting->words != nullptr && strcasecmp(text, setting->words) == 0) {
        *ret_value = (struct conf_value){.number = UINT64_MAX};
        return true;
    }
    if (!quantity_read(text, units_of(setting), &number)) {
        const char *flaw = quantity_flaw(text, units_of(setting));
        buf_printf(why, "is not %s%s%s; ", form_of(setting->type), flaw != nullptr ? ": " : "",
                   flaw != nullptr ? flaw : "");
        say_range(setting, why);
        return false;
    }
    if (number < setting->min || number > setting->max) {
        buf_text(why, "is out of range; ");
        say_range(setting, why);
        return false;
    }
    *ret_value = (struct conf_value){.number = number};
    return true;
}

static bool parse_word(const char *words, const char *text, struct conf_value *ret_value,
                       struct buf *why)
{
    size_t length = strlen(text);
    const char *word = words;
    for (uint64_t i = 0;; i++) {
        size_t size = strcspn(word, "|");
        if (size == length && strncasecmp(word, text, size) == 0) {
            *ret_value = (struct conf_value){.number = i};
            return true;
        }
        if (word[size] == 0) {
            break;
        }
        word += size + 1;
    }
    buf_printf(why, "is not one of %s", words);
    return false;
}

static bool parse_text(const struct conf_setting *setting, const char *text,
                       struct conf_value *ret_value, struct buf *why)
{
    size_t length = strlen(text);
    if (length < setting->min || length > setting->max) {
        buf_printf(why, "is %zu bytes long; allowed is %" PRIu64 " to %" PRIu64, length,
                   setting->min, setting->max);
        return false;
    }
    if (setting->type == CONF_path && length > 0 && text[0] != '/') {
        buf_text(why, "is not an absolute path");
        return false;
    }
    *ret_value = (struct conf_value){.text = mem_strdup(text)};
    return true;
}

bool conf_retention_read(const char *text, struct retention *ret_retention)
{
    *ret_retention = (struct retention){0};
    return strcasecmp(text, "all") == 0 ||
           (quantity_read(text, duration_units, &ret_retention->ms) && ret_retention->ms > 0) ||
           (quantity_read(text, size_units, &ret_retention->bytes) && ret_retention->bytes > 0);
}

static bool parse_retention(const char *text, struct conf_value *ret_value, struct buf *why)
{
    struct retention retention;

    if (conf_retention_read(text, &retention)) {
        *ret_value = (struct conf_value){.text = mem_strdup(text)};
        return true;
    }
    const char *flaw = quantity_flaw(text, duration_units);
    if (flaw == nullptr)
        flaw = quantity_flaw(text, size_units);
    buf_printf(why, "is not all, a time above 0 like 30d, or a size above 0 like 50GiB%s%s",
               flaw != nullptr ? ": " : "", flaw != nullptr ? flaw : "");
    return false;
}

bool conf_value_parse(const struct conf_setting *setting, const char *text,
                      struct conf_value *ret_value, struct buf *why)
{
    switch (setting->type) {
    case CONF_u64:
    case CONF_duration:
    case CONF_size:
        return parse_number(setting, text, ret_value, why);
    case CONF_bool:
        return parse_word("false|true", text, ret_value, why);
    case CONF_word:
        return parse_word(setting->words, text, ret_value, why);
    case CONF_string:
    case CONF_path:
    case CONF_conninfo:
    case CONF_secret:
        return parse_text(setting, text, ret_value, why);
    case CONF_retention:
        return parse_retention(text, ret_value, why);
    }
    MUST_NOT_REACH("a type of the table");
    return false;
}

static void print_word(const char *words, uint64_t index, struct buf *ret_text)
{
    for (; index > 0; index--) {
        words += strcspn(words, "|") + 1;
    }
    buf_append(ret_text, words, strcspn(words, "|"));
}

void conf_value_print(const struct conf_setting *setting, const struct conf_value *value,
                      struct buf *ret_text)
{
    switch (setting->type) {
    case CONF_u64:
    case CONF_duration:
    case CONF_size:
        if (setting->words != nullptr && value->number == UINT64_MAX)
            buf_text(ret_text, setting->words);
        else
            conf_number_print(setting, value->number, ret_text);
        break;
    case CONF_bool:
        print_word("false|true", value->number, ret_text);
        break;
    case CONF_word:
        print_word(setting->words, value->number, ret_text);
        break;
    case CONF_string:
    case CONF_path:
    case CONF_conninfo:
    case CONF_retention:
        buf_text(ret_text, value->text);
        break;
    case CONF_secret:
        buf_text(ret_text, value->text[0] != 0 ? QUOTE_HIDDEN : "");
        break;
    }
}
