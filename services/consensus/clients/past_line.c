#include "services/consensus/clients/past_line.h"

#include <string.h>

#include "common/pure/base/must.h"

bool past_line_put(struct past_line *line, uint64_t connection, uint64_t bytes,
                   struct past_outcome *past)
{
    uint64_t last_turn = line->turn;
    uint64_t own_bytes = bytes;
    uint32_t n_own = 1;

    for (uint32_t i = 0; i < line->n; i++) {
        const struct past_place *place = &line->places[i];
        if (place->connection != connection)
            continue;
        n_own++;
        own_bytes += place->bytes;
        last_turn = place->turn > last_turn ? place->turn : last_turn;
    }
    if (line->n + 1 + n_own > PAST_LINE_MAX || line->bytes + bytes + own_bytes > PAST_BYTES_MAX)
        return false;
    line->places[line->n++] = (struct past_place){
        .connection = connection, .turn = last_turn + 1, .bytes = bytes, .past = past};
    line->bytes += bytes;
    return true;
}

struct past_outcome *past_line_start(struct past_line *line)
{
    struct past_place *next = NULL;

    if (line->n_started == PAST_READS_MAX)
        return NULL;
    for (uint32_t i = 0; i < line->n; i++) {
        struct past_place *place = &line->places[i];
        if (!place->is_started && (next == NULL || place->turn < next->turn))
            next = place;
    }
    if (next == NULL)
        return NULL;
    next->is_started = true;
    line->n_started++;
    line->turn = next->turn;
    return next->past;
}

void past_line_remove(struct past_line *line, const struct past_outcome *past)
{
    uint32_t at = 0;

    while (at < line->n && line->places[at].past != past)
        at++;
    MUST(at < line->n);
    line->bytes -= line->places[at].bytes;
    line->n_started -= line->places[at].is_started;
    line->n--;
    memmove(&line->places[at], &line->places[at + 1], (line->n - at) * sizeof(line->places[0]));
}
