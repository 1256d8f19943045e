#include "common/pure/event/pruned_refusal.h"

#include <stdio.h>
#include <string.h>

#define BEGINNING "PRUNED: the bundle may have taken effect over "
#define DIGITS_MAX 18u

void pruned_refusal_write(uint64_t floor, uint64_t age_ms, char ret_text[PRUNED_REFUSAL_BYTES])
{
    (void)snprintf(ret_text, PRUNED_REFUSAL_BYTES,
                   BEGINNING "%llu ms ago, in a block up to %llu, which this node has pruned",
                   (unsigned long long)age_ms, (unsigned long long)floor);
}

bool pruned_refusal_read(const char *text, uint64_t *ret_age_ms)
{
    if (strncmp(text, BEGINNING, strlen(BEGINNING)) != 0)
        return false;
    const char *digits = text + strlen(BEGINNING);
    size_t n = 0;
    while (digits[n] >= '0' && digits[n] <= '9')
        n++;
    if (n == 0 || n > DIGITS_MAX)
        return false;
    *ret_age_ms = 0;
    for (size_t i = 0; i < n; i++)
        *ret_age_ms = *ret_age_ms * 10 + (uint64_t)(digits[i] - '0');
    return true;
}
