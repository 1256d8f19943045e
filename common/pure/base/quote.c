#include "common/pure/base/quote.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static bool hides_rest(const char *at, size_t size)
{
    if (*at != ':')
        return *at == '=';
    return strncmp(at, "://", 3) == 0 || memchr(at, '@', size) != NULL;
}

struct quote quote_typed(const char *typed)
{
    struct quote quote;
    size_t size = strlen(typed), n_shown = 0;
    bool is_cut = false;

    for (; n_shown < size && n_shown < QUOTE_BYTES_MAX && !is_cut; n_shown++)
        is_cut = hides_rest(typed + n_shown, size - n_shown);
    (void)snprintf(quote.text, sizeof(quote.text), "%.*s%s", (int)n_shown, typed,
                   is_cut && n_shown < size ? QUOTE_HIDDEN : "");
    return quote;
}
