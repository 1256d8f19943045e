#include "tests/fuzz/fuzz.h"

#include "common/platform/signature/sig_check.h"
#include "common/pure/ed25519/ed25519.h"
#include "tests/fuzz/heap.h"

/* What malloc may add to one large allocation. */
constexpr unsigned ROUNDING_BYTES = 8192;

/* The tables of keys belong to the process and have a bound of their own. A run is the one that
 * allocates a table only because earlier runs have checked the same key. */
static size_t bytes_of_new_tables(uint32_t n_before)
{
    size_t n = sig_check_count().tables - n_before;
    size_t base = n > 0 && n_before == 0 ? sizeof(struct ed25519_base) + ROUNDING_BYTES : 0;

    return base + n * (ed25519_table_bytes(ED25519_LARGE) + ROUNDING_BYTES);
}

void fuzz_run(struct span input)
{
    if (input.size > FUZZ_BYTES_MAX)
        return;
    size_t max = fuzz_target.heap_base + fuzz_target.heap_per_byte * input.size;

    (void)sig_check_start(); /* as in a service; it allocates once */
    uint32_t n_tables = sig_check_count().tables;
    heap_watch_start();
    fuzz_target.run(input);
    MUST(heap_watch_peak() <= max + bytes_of_new_tables(n_tables));
}
