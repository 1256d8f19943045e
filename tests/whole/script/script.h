/*
 * script - what happens in a run: its features, its clients, and which fault or change comes when.
 *
 * A run of a seed first draws its script and then follows it, so the printed script repeats that
 * run exactly. All that a script does not say still comes from its seed. README.md has the syntax.
 */
#ifndef APM2_WHOLE_SCRIPT_H
#define APM2_WHOLE_SCRIPT_H

#include <stdio.h>

#include "tests/whole/system/job.h"

constexpr uint32_t SCRIPT_LINES_MAX = 1024;

/* In the order in which lines without a time are printed. */
enum line_kind {
    LINE_FEATURE,
    LINE_FAULTY,
    LINE_CLIENT,
    LINE_CHANGE,
    LINE_FAULT,
    LINE_LIE_TO_CLIENTS,
    LINE_LIE_TO_PEERS,
    LINE_LIE_ABOUT_OBSERVATIONS,
    LINE_REACH,
};

struct line {
    enum line_kind kind;
    char name[COUNT_NAME_BYTES], host[16];
    char other[16]; /* the second host of a link's fault; or empty */
    uint64_t at_ms, for_ms;
    uint64_t kbit_per_s; /* of a narrow line; 0: it is drawn */
    uint64_t n_times;    /* of LINE_REACH */
};

struct script {
    bool is_given; /* otherwise the run draws the lines and until_ms */
    uint64_t seed, until_ms, n_schedules;
    uint32_t n_lines;
    struct line lines[SCRIPT_LINES_MAX]; /* by time */
};

#define EACH_LINE(line, script)                                                                    \
    for (const struct line *line = (script)->lines; line < (script)->lines + (script)->n_lines;    \
         line++)

/* ---- script.c ---- */

/* `host` may be empty. */
struct line line_of(enum line_kind kind, const char *name, const char *host, uint64_t at_ms);
void script_add(struct script *script, struct line line);
void script_remove(struct script *script, uint32_t first, uint32_t n_lines);
/* nullptr: the script has no such line. */
const struct line *script_find(const struct script *script, enum line_kind kind, const char *name);
/* Moves all that happens from one time on, also the end of the faults, so that it begins at
 * another. No line may be overtaken. */
void script_move(struct script *script, uint64_t from_ms, uint64_t to_ms);
/* Names the line's random stream. The name stays when the line moves or other lines go. */
struct phrase script_stream_of(const struct script *script, const struct line *line);

/* ---- script_text.c ---- */

const char *line_kind_name(enum line_kind kind);
/* Prints what is wrong with a file that it refuses. */
[[nodiscard]] bool script_read(const char *path, struct script *script);
void script_print(const struct script *script);

/* ---- shrink.c ---- */

/* Drops lines and time for as long as `still_fails` holds. */
void script_shrink(struct script *script, bool (*still_fails)(const struct script *shorter));

#endif
