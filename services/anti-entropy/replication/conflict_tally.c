#include "services/anti-entropy/replication/conflict_tally.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file_note.h"
#include "common/platform/os/mem.h"

static char *conflicts_path(const struct conflict_tally *tally)
{
    return mem_printf("%s/anti-entropy.conflicts", conf_str(tally->env->conf, SETTING_data_dir));
}

void conflict_tally_show(struct conflict_tally *tally)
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
    conflict_tally_show(tally);
}

void conflict_tally_add(struct conflict_tally *tally, enum metric_label kind, uint64_t n)
{
    char *path = conflicts_path(tally);

    metric_add(tally->env->metrics, METRIC_conflicts_total, kind, n);
    hour_tally_add(&tally->hour, n, clock_wall_ms());
    file_note_write(path, &tally->hour, sizeof(tally->hour));
    free(path);
    conflict_tally_show(tally);
}

void conflict_tally_count(struct conflict_tally *tally, const struct batch *batch)
{
    for (enum metric_label i = 0; i < LABEL_END; i++)
        if (batch->n_conflicts[i] > 0)
            conflict_tally_add(tally, i, batch->n_conflicts[i]);
}
