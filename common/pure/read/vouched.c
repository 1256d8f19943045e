#include "common/pure/read/vouched.h"

#include "common/pure/base/must.h"

uint64_t vouched_number(enum row_role role, uint64_t *numbers, uint32_t n, uint32_t needed)
{
    MUST(needed > 0 && needed <= n);
    for (uint32_t i = 1; i < n; i++) {
        uint64_t number = numbers[i];
        uint32_t at = i;
        for (; at > 0 && numbers[at - 1] > number; at--)
            numbers[at] = numbers[at - 1];
        numbers[at] = number;
    }
    return role == ROLE_UPPER ? numbers[needed - 1] : numbers[n - needed];
}

bool vouched_details_fit(enum row_table table, struct span details, uint64_t n_rows)
{
    struct reader reader = reader_of(details);

    if (n_rows > details.size)
        return false;
    for (uint64_t n = n_rows * row_n_details(table); n > 0 && reader.verdict == WIRE_OK; n--)
        (void)reader_u64(&reader);
    return reader_is_done(&reader);
}

void vouched_details(enum row_table table, const struct span *details, uint32_t n, uint32_t needed,
                     struct writer *out)
{
    const struct row_layout *layout = row_layout(table);
    struct reader readers[VALIDATORS_MAX];
    uint64_t numbers[VALIDATORS_MAX];

    MUST(n > 0 && n <= VALIDATORS_MAX);
    for (uint32_t i = 0; i < n; i++)
        readers[i] = reader_of(details[i]);
    for (uint32_t at = 0; !reader_is_done(&readers[0]); at = (at + 1) % layout->n_fields) {
        if (layout->fields[at].role == ROLE_FACT)
            continue;
        for (uint32_t i = 0; i < n; i++)
            numbers[i] = reader_u64(&readers[i]);
        MUST(readers[0].verdict == WIRE_OK);
        writer_u64(out, vouched_number(layout->fields[at].role, numbers, n, needed));
    }
}
