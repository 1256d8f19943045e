#include "services/anti-entropy/replication/conflict_tally.h"

#include <stdlib.h>

#include "common/platform/os/blocking_call.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file_note.h"
#include "common/platform/os/mem.h"
#include "common/pure/fold/fold.h"

constexpr unsigned STILL_MS = 2000;
constexpr unsigned UNCOUNTED_MAX_MS = 30000;

static char *conflicts_path(const struct conflict_tally *tally)
{
    return mem_printf("%s/anti-entropy.conflicts", conf_str(tally->env->conf, SETTING_data_dir));
}

static void show(struct conflict_tally *tally)
{
    metric_set(tally->env->metrics, METRIC_conflicts_last_hour,
               (double)hour_tally_sum(&tally->hour, clock_wall_ms()));
}

void conflict_tally_recall(struct conflict_tally *tally)
{
    char *path = conflicts_path(tally);

    if (!file_note_read(path, &tally->hour, sizeof(tally->hour)))
        tally->hour = (struct hour_tally){0};
    free(path);
    show(tally);
}

void conflict_tally_add(struct conflict_tally *tally, enum metric_label kind, uint64_t n)
{
    metric_add(tally->env->metrics, METRIC_conflicts_total, kind, n);
    hour_tally_add(&tally->hour, n, clock_wall_ms());
    tally->is_unkept = true;
    show(tally);
}

void conflict_tally_change(struct conflict_tally *tally, struct span kind, int32_t change,
                           uint64_t now_ms)
{
    tally->growth[metric_pair_label(fold_rule_name(fold_rule_of(kind)), kind)] += change;
    tally->last_change_ms = now_ms;
    if (tally->first_change_ms == 0)
        tally->first_change_ms = now_ms;
}

static void count_growth(struct conflict_tally *tally, uint64_t now_ms)
{
    const bool is_due = now_ms >= tally->last_change_ms + STILL_MS ||
                        now_ms >= tally->first_change_ms + UNCOUNTED_MAX_MS;

    show(tally);
    if (tally->first_change_ms == 0 || !is_due)
        return;
    for (enum metric_label i = 0; i < LABEL_END; i++)
        if (tally->growth[i] > 0)
            conflict_tally_add(tally, i, (uint64_t)tally->growth[i]);
    memset(tally->growth, 0, sizeof(tally->growth));
    tally->first_change_ms = 0;
}

void conflict_tally_turn(struct conflict_tally *tally, uint64_t now_ms)
{
    count_growth(tally, now_ms);
    if (!tally->is_unkept)
        return;
    char *path = conflicts_path(tally);
    tally->is_unkept =
        !file_note_write_aside(&tally->keeping, path, &tally->hour, sizeof(tally->hour));
    free(path);
}

void conflict_tally_stop(struct conflict_tally *tally)
{
    blocking_call_end(&tally->keeping);
}
