#include "common/pure/base/quote.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned TOKEN_BYTES_MIN = 40;

static bool is_of_token(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
}

/* A JWT begins with a brace in base64, and a gateway's own token with "apm2_". */
static bool begins_token(const char *at)
{
    size_t size = 0;

    while (size < TOKEN_BYTES_MIN && is_of_token(at[size]))
        size++;
    return size == TOKEN_BYTES_MIN &&
           (strncmp(at, "ey", 2) == 0 || strncmp(at, "ew", 2) == 0 || strncmp(at, "apm2_", 5) == 0);
}

static bool hides_rest(const char *at, size_t size)
{
    if (*at != ':')
        return *at == '=';
    return strncmp(at, "://", 3) == 0 || memchr(at, '@', size) != nullptr;
}

struct quote quote_typed(const char *typed)
{
    struct quote quote;
    size_t size = strlen(typed), n_shown = 0;
    bool is_cut = begins_token(typed);

    for (; n_shown < size && n_shown < QUOTE_BYTES_MAX && !is_cut; n_shown++)
        is_cut = hides_rest(typed + n_shown, size - n_shown) ||
                 (!is_of_token(typed[n_shown]) && begins_token(typed + n_shown + 1));
    (void)snprintf(quote.text, sizeof(quote.text), "%.*s%s", (int)n_shown, typed,
                   is_cut && n_shown < size ? QUOTE_HIDDEN : "");
    return quote;
}
