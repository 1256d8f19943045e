/*
 * Anti-entropy's computing takes simulated time, so that one tenant's load can delay another's
 * calls.
 *
 * The measure is the records that it decodes and encodes and the keys that it compares, because all
 * merging consists of those. The prices are those of a very slow machine. That way a small load,
 * which is cheap to simulate, shows what a large one would do.
 */
#include "common/pure/wire/wire.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

constexpr unsigned RECORD_US = 10;
constexpr unsigned COMPARISON_US = 1;
/* A job pays in instalments, because each one is a switch between jobs. */
constexpr unsigned INSTALMENT_US = 2000;

static void charge(uint64_t price_us)
{
    if (this_job == nullptr || !this_job->process->is_anti_entropy)
        return;
    this_job->unpaid_us += price_us;
    if (this_job->unpaid_us < INSTALMENT_US)
        return;
    job_sleep(this_job->unpaid_us);
    this_job->unpaid_us = 0;
}

WRAP(enum wire_verdict, wire_decode_as, enum wire_id id, struct span bytes, void *ret_message)
{
    if (id == WIRE_state_entry || id == WIRE_reported)
        charge(RECORD_US);
    return real_wire_decode_as(id, bytes, ret_message);
}

WRAP(size_t, wire_encode, enum wire_id id, const void *message, uint8_t *out, size_t capacity)
{
    if (id == WIRE_state_entry)
        charge(RECORD_US);
    return real_wire_encode(id, message, out, capacity);
}

WRAP(int, entry_key_cmp, struct span a, struct span b)
{
    charge(COMPARISON_US);
    return real_entry_key_cmp(a, b);
}
