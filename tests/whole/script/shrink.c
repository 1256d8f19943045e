/* Makes a failing script shorter. Each trial is a whole run, so large cuts are tried first. */
#include "tests/whole/script/script.h"

/* Shorter pauses and runs save too little to be worth a trial. */
constexpr uint64_t SHORT_MS = 2000;

struct shrinker {
    struct script *shortest, trial;
    bool (*still_fails)(const struct script *shorter);
};

static bool keep_trial(struct shrinker *shrinker)
{
    const bool fails = shrinker->still_fails(&shrinker->trial);

    if (fails)
        *shrinker->shortest = shrinker->trial;
    else
        shrinker->trial = *shrinker->shortest;
    return fails;
}

static bool end_at(struct shrinker *shrinker, uint64_t until_ms)
{
    struct script *trial = &shrinker->trial;

    trial->until_ms = until_ms;
    while (trial->n_lines > 0 && trial->lines[trial->n_lines - 1].at_ms >= until_ms)
        trial->n_lines--;
    return keep_trial(shrinker);
}

static void end_earlier(struct shrinker *shrinker)
{
    uint64_t too_short_ms = 0;

    while (shrinker->shortest->until_ms - too_short_ms >
           most(SHORT_MS, shrinker->shortest->until_ms / 4)) {
        const uint64_t middle_ms = (too_short_ms + shrinker->shortest->until_ms) / 200 * 100;
        if (!end_at(shrinker, middle_ms))
            too_short_ms = middle_ms;
    }
}

/* Begins at the end, because a line may need earlier ones, as a lie needs the feature "liars". */
static void drop_lines(struct shrinker *shrinker, uint32_t n_at_once)
{
    for (uint32_t end = shrinker->shortest->n_lines; end > 0;) {
        const uint32_t n = (uint32_t)least(n_at_once, end);
        end -= n;
        script_remove(&shrinker->trial, end, n);
        (void)keep_trial(shrinker);
    }
}

static void shorten_pauses(struct shrinker *shrinker)
{
    const struct line *lines = shrinker->shortest->lines;

    for (uint32_t i = 1; i < shrinker->shortest->n_lines; i++) {
        for (bool is_kept = true; is_kept && lines[i].at_ms - lines[i - 1].at_ms > SHORT_MS;) {
            script_move(&shrinker->trial, lines[i].at_ms,
                        (lines[i - 1].at_ms + lines[i].at_ms) / 200 * 100);
            is_kept = keep_trial(shrinker);
        }
    }
}

void script_shrink(struct script *script, bool (*still_fails)(const struct script *shorter))
{
    static struct shrinker shrinker;

    script->is_given = true;
    shrinker = (struct shrinker){script, *script, still_fails};
    end_earlier(&shrinker);
    for (uint32_t n = script->n_lines / 4; n > 1; n /= 2)
        drop_lines(&shrinker, n);
    drop_lines(&shrinker, 1);
    const uint64_t until_ms = script->until_ms;
    shorten_pauses(&shrinker);
    if (script->until_ms < until_ms)
        end_earlier(&shrinker);
}
