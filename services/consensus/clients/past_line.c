#include "services/consensus/clients/past_line.h"

#include "common/pure/base/must.h"

bool past_line_put(struct past_line *line, struct past_question *question)
{
    /* The connection's own questions count twice, so it leaves as much as it takes. */
    uint64_t n = 2, bytes = 2 * question->bytes;
    const struct past_question *other;

    for (uint32_t i = 0; (other = past_line_at(line, i)) != nullptr; i++) {
        const uint64_t weight = other->connection == question->connection ? 2 : 1;
        n += weight;
        bytes += weight * other->bytes;
    }
    if (n > PAST_LINE_MAX || bytes > PAST_BYTES_MAX)
        return false;
    MUST(fair_line_put(&line->waiting, question->connection, &(struct key){{0}}, question) ==
         nullptr);
    return true;
}

struct past_question *past_line_start(struct past_line *line)
{
    if (line->n_started == PAST_READS_MAX || line->waiting.n == 0)
        return nullptr;
    return line->started[line->n_started++] = fair_line_take(&line->waiting, 0);
}

struct past_question *past_line_at(const struct past_line *line, uint32_t i)
{
    if (i >= line->n_started + line->waiting.n)
        return nullptr;
    return i < line->n_started ? line->started[i]
                               : fair_line_at(&line->waiting, i - line->n_started);
}

void past_line_remove(struct past_line *line, const struct past_question *question)
{
    uint32_t at = 0;

    for (; past_line_at(line, at) != question; at++)
        MUST(past_line_at(line, at) != nullptr);
    if (at < line->n_started)
        line->started[at] = line->started[--line->n_started];
    else
        (void)fair_line_take(&line->waiting, at - line->n_started);
}
