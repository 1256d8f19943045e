#include "services/cli/ops/base/phrases.h"

#include <stdio.h>

void scalar_text(const json_t *value, char out[SCALAR_BYTES])
{
    if (json_is_string(value))
        (void)snprintf(out, SCALAR_BYTES, "%s", json_string_value(value));
    else if (json_is_integer(value))
        (void)snprintf(out, SCALAR_BYTES, "%lld", (long long)json_integer_value(value));
    else if (json_is_real(value))
        (void)snprintf(out, SCALAR_BYTES, "%.2f", json_real_value(value));
    else if (json_is_boolean(value))
        (void)snprintf(out, SCALAR_BYTES, "%s", json_is_true(value) ? "yes" : "no");
    else
        (void)snprintf(out, SCALAR_BYTES, "-");
}

struct size_text size_text(uint64_t bytes)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    struct size_text size;
    double value = (double)bytes;
    size_t unit = 0;

    for (; value >= 1024 && unit + 1 < N_ELEMENTS(units); unit++)
        value /= 1024;
    (void)snprintf(size.text, sizeof(size.text), "%.*f %s", unit > 0, value, units[unit]);
    return size;
}

void age_text(uint64_t age_ms, char out[32])
{
    uint64_t s = age_ms / 1000;
    if (s < 2)
        (void)snprintf(out, 32, "just now");
    else if (s < 120)
        (void)snprintf(out, 32, "%llus ago", (unsigned long long)s);
    else if (s < 7200)
        (void)snprintf(out, 32, "%llum ago", (unsigned long long)(s / 60));
    else
        (void)snprintf(out, 32, "%lluh ago", (unsigned long long)(s / 3600));
}

void names_text(const json_t *names, char *out, size_t capacity)
{
    size_t size = 0;

    out[0] = 0;
    for (size_t i = 0; i < json_array_size(names) && size < capacity; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        int n = snprintf(out + size, capacity - size, "%s%s", i > 0 ? ", " : "",
                         name != nullptr ? name : "");
        size += n > 0 ? (size_t)n : 0;
    }
}
