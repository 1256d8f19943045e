/* Reads and prints scripts. A line looks like "fault: power cut, on n2, at 1.5, for 3". */
#include <errno.h>
#include <inttypes.h>

#include "tests/whole/script/script.h"

static const char *const kind_names[] = {
    [LINE_FEATURE] = "feature",
    [LINE_FAULTY] = "faulty",
    [LINE_CLIENT] = "client",
    [LINE_CHANGE] = "change",
    [LINE_FAULT] = "fault",
    [LINE_LIE_TO_CLIENTS] = "lie to clients",
    [LINE_LIE_TO_PEERS] = "lie to peers",
    [LINE_LIE_ABOUT_OBSERVATIONS] = "lie about observations",
    [LINE_REACH] = "reach",
};

const char *line_kind_name(enum line_kind kind)
{
    return kind_names[kind];
}

/* ---- reading ---- */

/* Ends the text at the separator, and returns what follows it, or nullptr. */
static char *split(char *text, const char *separator)
{
    char *at = strstr(text, separator);

    if (at == nullptr)
        return nullptr;
    *at = 0;
    return at + strlen(separator);
}

static bool read_count(const char *text, uint64_t *ret_count)
{
    char *end = nullptr;

    *ret_count = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == 0;
}

static bool read_seconds(const char *text, uint64_t *ret_ms)
{
    char *end = nullptr;
    const double seconds = strtod(text, &end);

    if (end == text || *end != 0 || !(seconds >= 0 && seconds <= 3600))
        return false;
    *ret_ms = (uint64_t)(seconds * 10'000 + 5) / 10;
    return true;
}

static bool read_detail(char *word, struct line *line)
{
    const char *value = split(word, " ");

    if (value == nullptr)
        return false;
    if (strcmp(word, "on") == 0)
        return (size_t)snprintf(line->host, sizeof(line->host), "%s", value) < sizeof(line->host);
    if (strcmp(word, "to") == 0)
        return (size_t)snprintf(line->other, sizeof(line->other), "%s", value) <
               sizeof(line->other);
    if (strcmp(word, "kbit/s") == 0)
        return read_count(value, &line->kbit_per_s) && line->kbit_per_s > 0;
    if (strcmp(word, "at") == 0)
        return read_seconds(value, &line->at_ms);
    if (strcmp(word, "for") == 0)
        return read_seconds(value, &line->for_ms);
    return strcmp(word, "times") == 0 && read_count(value, &line->n_times) && line->n_times > 0;
}

static bool add_line(enum line_kind kind, char *name, struct script *script)
{
    char *rest = split(name, ", ");

    if (strlen(name) >= COUNT_NAME_BYTES || script->n_lines == SCRIPT_LINES_MAX)
        return false;
    struct line line = line_of(kind, name, "", 0);
    line.n_times = kind == LINE_REACH;
    while (rest != nullptr) {
        char *detail = rest;
        rest = split(detail, ", ");
        if (!read_detail(detail, &line))
            return false;
    }
    script_add(script, line);
    return true;
}

static bool read_line(char *word, struct script *script)
{
    char *value = split(word, ": ");

    if (value == nullptr)
        return false;
    if (strcmp(word, "seed") == 0)
        return read_count(value, &script->seed);
    if (strcmp(word, "until") == 0)
        return read_seconds(value, &script->until_ms);
    if (strcmp(word, "schedules") == 0)
        return read_count(value, &script->n_schedules) && script->n_schedules > 0;
    for (enum line_kind kind = 0; kind < N_ELEMENTS(kind_names); kind++)
        if (strcmp(word, kind_names[kind]) == 0)
            return add_line(kind, value, script);
    return false;
}

bool script_read(const char *path, struct script *script)
{
    FILE *file = fopen(path, "re");
    char text[256];
    bool is_good = true;

    if (file == nullptr) {
        printf("FAILED %s: %s\n", path, strerror(errno));
        return false;
    }
    *script = (struct script){.is_given = true, .seed = 1, .n_schedules = 1};
    for (uint32_t number = 1; is_good && fgets(text, sizeof(text), file) != nullptr; number++) {
        (void)split(text, "\n");
        is_good = text[0] == 0 || text[0] == '#' || read_line(text, script);
        if (!is_good)
            printf("FAILED %s: line %u is not as tests/whole/README.md describes\n", path, number);
    }
    (void)fclose(file);
    return is_good;
}

/* ---- printing ---- */

static void print_line(const struct line *line)
{
    printf("%s: %s", kind_names[line->kind], line->name);
    if (line->host[0] != 0)
        printf(", on %s", line->host);
    if (line->other[0] != 0)
        printf(", to %s", line->other);
    if (line->kbit_per_s > 0)
        printf(", kbit/s %" PRIu64, line->kbit_per_s);
    if (line->at_ms > 0)
        printf(", at %.10g", (double)line->at_ms / 1000);
    if (line->for_ms > 0)
        printf(", for %.10g", (double)line->for_ms / 1000);
    if (line->n_times > 1)
        printf(", times %" PRIu64, line->n_times);
    printf("\n");
}

void script_print(const struct script *script)
{
    printf("seed: %" PRIu64 "\n", script->seed);
    EACH_LINE (line, script)
        if (line->kind != LINE_REACH)
            print_line(line);
    printf("until: %.10g\n", (double)script->until_ms / 1000);
    if (script->n_schedules > 1)
        printf("schedules: %" PRIu64 "\n", script->n_schedules);
    EACH_LINE (line, script)
        if (line->kind == LINE_REACH)
            print_line(line);
}
