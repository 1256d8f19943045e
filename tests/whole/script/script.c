#include "tests/whole/script/script.h"

#include <inttypes.h>

struct line line_of(enum line_kind kind, const char *name, const char *host, uint64_t at_ms)
{
    struct line line = {.kind = kind, .at_ms = at_ms};

    MUST(strlen(name) < sizeof(line.name) && strlen(host) < sizeof(line.host));
    memcpy(line.name, name, strlen(name));
    memcpy(line.host, host, strlen(host));
    return line;
}

static bool comes_before(const struct line *a, const struct line *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->kind < b->kind;
}

void script_add(struct script *script, struct line line)
{
    uint32_t at = script->n_lines++;

    MUST(at < SCRIPT_LINES_MAX);
    for (; at > 0 && comes_before(&line, &script->lines[at - 1]); at--)
        script->lines[at] = script->lines[at - 1];
    script->lines[at] = line;
}

void script_remove(struct script *script, uint32_t first, uint32_t n_lines)
{
    script->n_lines -= n_lines;
    memmove(script->lines + first, script->lines + first + n_lines,
            (script->n_lines - first) * sizeof(struct line));
}

const struct line *script_find(const struct script *script, enum line_kind kind, const char *name)
{
    EACH_LINE (line, script)
        if (line->kind == kind && strcmp(line->name, name) == 0)
            return line;
    return nullptr;
}

void script_move(struct script *script, uint64_t from_ms, uint64_t to_ms)
{
    for (struct line *line = script->lines; line < script->lines + script->n_lines; line++)
        if (line->at_ms >= from_ms)
            line->at_ms += to_ms - from_ms;
    script->until_ms += to_ms - from_ms;
}

struct phrase script_stream_of(const struct script *script, const struct line *line)
{
    uint32_t n_alike = 0;

    for (const struct line *other = script->lines; other < line; other++)
        n_alike += other->kind == line->kind && other->for_ms == line->for_ms &&
                   strcmp(other->name, line->name) == 0 && strcmp(other->host, line->host) == 0;
    return phrase("%s %u on %s for %" PRIu64, line->name, n_alike, line->host, line->for_ms);
}
