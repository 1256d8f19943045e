/*
 * command - the command table and the line a user typed, matched against it.
 *
 * Pure: parsing reads argv and nothing else. An invocation borrows argv and the
 * tables. Options may stand anywhere, before and after the command's words.
 */
#ifndef APM2_CLI_COMMAND_H
#define APM2_CLI_COMMAND_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "services/cli/line/commands.def"
#include "services/cli/ops/base/target.h"

#define OPTION_ENUM(name, shorthand, argument, help) OPTION_##name,
enum option { OPTIONS(OPTION_ENUM) OPTION_END };
#undef OPTION_ENUM

/* A set of options is a function that tests for its members. OPTION_SET defines one from a union in
 * commands.def. */
typedef bool (*option_set)(enum option option);
#define OPT(name) ((unsigned)(option == OPTION_##name))
#define OPTION_SET(name, members)                                                                  \
    bool name(enum option option)                                                                  \
    {                                                                                              \
        (void)option;                                                                              \
        return (members) != 0;                                                                     \
    }

bool option_is_common(enum option option);
bool option_is_repeated(enum option option);
bool option_set_is_empty(option_set set);

/* Options that may be repeated keep every value in order. */
#define REPEATS_MAX 128u
#define WORDS_MAX 80u

struct option_info {
    const char *name; /* as in the table: '_' is typed as '-' */
    char shorthand;   /* 0 = none */
    const char *argument;
    const char *help;
};
extern const struct option_info option_table[OPTION_END];

struct invocation;

struct command {
    const char *words;
    const char *positionals;
    uint32_t min, max;
    option_set options;
    bool only_reads; /* its effect is READS */
    const char *summary;
    const char *details;
    int (*run)(const struct invocation *invocation); /* returns the exit code */
};
extern const struct command command_table[];
extern const uint32_t n_commands;

struct invocation {
    const struct command *command;
    const char *option[OPTION_END]; /* the last value; "" for a switch; nullptr = not given */
    const char *args[WORDS_MAX];    /* positionals */
    uint32_t n_args;
    char *const *program; /* what follows `--`, for a command that runs it; ends with nullptr */
    struct {
        enum option option;
        const char *value;
    } repeats[REPEATS_MAX]; /* every option with a value, in order */
    uint32_t n_repeats;
    struct target target; /* what the options say about whom to ask; parse_target fills it */
};

#define PARSE_MESSAGE_BYTES 512u
#define PARSE_NO_PATTERN                                                                           \
    "is not a pattern; for all names that begin with jobs/, write jobs/ without *"

enum parse_verdict {
    PARSE_OK,
    PARSE_EMPTY, /* no command at all */
    PARSE_GROUP, /* the first words of several commands, which message holds */
    PARSE_BAD,   /* message says what is wrong and what was meant */
};

/* argv without the program's name. On PARSE_BAD ret_message is set and the options
 * read so far are in ret_invocation (so that --json and --help still count). */
enum parse_verdict command_parse(int n, char *const *argv, struct invocation *ret_invocation,
                                 char ret_message[PARSE_MESSAGE_BYTES]);

static inline struct word_list positionals(const struct invocation *invocation)
{
    return (struct word_list){invocation->args, invocation->n_args};
}

bool has_option(const struct invocation *invocation, enum option option);
/* Is this one of the values that were given for the option? */
bool has_value(const struct invocation *invocation, enum option option, const char *value);

/* Whether it does not work without the option. */
bool command_requires(const struct command *command, enum option option);

/* What the option means in this command. With nullptr, what it usually means. */
const char *command_option_help(const struct command *command, enum option option);

/* The title of the command's group. A group's commands are adjacent in command_table. */
const char *command_group_title(const struct command *command);

/* Is it one of the commands that `apm2 help` lists without --all? */
bool command_is_main(const struct command *command);

/* The option's name as it is typed, without the dashes: "t0-key". */
#define OPTION_NAME_BYTES 32u
void option_spell(enum option option, char ret_name[OPTION_NAME_BYTES]);

/* The command of exactly these words, nullptr if none. */
const struct command *command_find(const char *words);

/* One per row, in cmd_<name>.c; a missing one does not link. */
#define COMMAND_PROTOTYPE(name, ...) int cmd_##name(const struct invocation *invocation);
COMMANDS(COMMAND_PROTOTYPE)
#undef COMMAND_PROTOTYPE

#endif
