#include <stdarg.h>

#include "tests/support/fake_sig.h"
#include "tests/whole/system/job.h"

/* chance_now gives one stream for so long, so a message that is a little later keeps its delay. */
constexpr uint64_t WINDOW_US = 64 * MS;
constexpr size_t NAME_BYTES = 256;

static uint64_t of_seed, of_schedule;

static uint64_t mix(uint64_t a, uint64_t b)
{
    return rng_next(&(struct rng){fake_mix(a, b)});
}

static uint64_t digest_of(const char *text)
{
    return fake_digest(0, span_of(text, strlen(text)));
}

void chance_begin(uint64_t seed, uint64_t schedule)
{
    of_seed = mix(0, seed);
    of_schedule = mix(of_seed, schedule);
}

static struct chance chance_of(uint64_t name)
{
    return (struct chance){.name = name,
                           .choices = {mix(of_seed, name)},
                           .timing = {mix(mix(of_schedule, name), 1)},
                           .bytes = {mix(mix(of_schedule, name), 2)}};
}

struct chance chance_of_child(void)
{
    if (this_job == nullptr)
        return chance_of(0);
    return chance_of(mix(this_job->chance.name, ++this_job->chance.n_children));
}

void chance_use(const char *format, ...)
{
    char name[NAME_BYTES];
    va_list args;

    va_start(args, format);
    MUST((size_t)vsnprintf(name, sizeof(name), format, args) < sizeof(name));
    va_end(args);
    this_job->chance = chance_of(digest_of(name));
}

struct rng chance_named(const char *format, ...)
{
    char name[NAME_BYTES];
    va_list args;

    va_start(args, format);
    MUST((size_t)vsnprintf(name, sizeof(name), format, args) < sizeof(name));
    va_end(args);
    return chance_of(digest_of(name)).choices;
}

struct rng chance_now(const char *kind, uint64_t subject)
{
    return (struct rng){mix(mix(mix(of_schedule, digest_of(kind)), subject), true_us / WINDOW_US)};
}

struct rng *choices(void)
{
    return &this_job->chance.choices;
}

struct rng *timing(void)
{
    return &this_job->chance.timing;
}

uint32_t draw_scale_with(struct rng *rng, uint32_t low, uint32_t high)
{
    const uint32_t bottom = low << draw_with(rng, 0, 31u - (uint32_t)__builtin_clz(high / low));

    return draw_with(rng, bottom, bottom < high / 2 ? 2 * bottom : high);
}
