#include "services/cli/line/command.h"

#include "common/pure/base/must.h"

#define OPTION_ROW(name, shorthand, argument, help) {#name, shorthand, argument, help},
const struct option_info option_table[OPTION_END] = {OPTIONS(OPTION_ROW)};
#undef OPTION_ROW

OPTION_SET(option_is_common, COMMON_OPTIONS)
OPTION_SET(option_is_repeated, REPEATED_OPTIONS)

#define COMMAND_OPTIONS(name, effect, words, positionals, min, max, options, summary, details)     \
    static OPTION_SET(options_of_##name, options)
COMMANDS(COMMAND_OPTIONS)
#undef COMMAND_OPTIONS

enum { READS, WORKS, CHANGES };
#define COMMAND_ROW(name, effect, words, positionals, min, max, options, summary, details)         \
    {words,           positionals, min,     max,       options_of_##name,                          \
     effect == READS, summary,     details, cmd_##name},
const struct command command_table[] = {COMMANDS(COMMAND_ROW)};
#undef COMMAND_ROW

const uint32_t n_commands = N_ELEMENTS(command_table);

bool option_set_is_empty(option_set set)
{
    for (enum option option = 0; option < OPTION_END; option++)
        if (set(option))
            return false;
    return true;
}

bool command_requires(const struct command *command, enum option option)
{
#define REQUIRED_ROW(name, options) {cmd_##name, (options) != 0},
    const struct {
        int (*run)(const struct invocation *invocation);
        bool is_required;
    } rows[] = {REQUIRED_OPTIONS(REQUIRED_ROW)};
#undef REQUIRED_ROW
    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        if (rows[i].run == command->run)
            return rows[i].is_required;
    }
    return false;
}

const char *command_option_help(const struct command *command, enum option option)
{
#define MEANING_ROW(name, option, help) {cmd_##name, OPTION_##option, help},
    static const struct {
        int (*run)(const struct invocation *invocation);
        enum option option;
        const char *help;
    } rows[] = {OPTION_MEANINGS(MEANING_ROW)};
#undef MEANING_ROW
    for (size_t i = 0; command != nullptr && i < N_ELEMENTS(rows); i++) {
        if (rows[i].run == command->run && rows[i].option == option)
            return rows[i].help;
    }
    return option_table[option].help;
}

const char *command_group_title(const struct command *command)
{
#define ONE_BYTE(...) 0,
#define GROUP_ROW(X, rows, title) {title, sizeof((char[]){rows(X)})},
    static const struct {
        const char *title;
        size_t n_commands;
    } groups[] = {COMMAND_GROUPS(GROUP_ROW, ONE_BYTE)};
#undef GROUP_ROW
#undef ONE_BYTE
    size_t index = (size_t)(command - command_table), group = 0;

    for (; group + 1 < N_ELEMENTS(groups) && index >= groups[group].n_commands; group++)
        index -= groups[group].n_commands;
    return groups[group].title;
}

bool command_is_main(const struct command *command)
{
#define MAIN_ROW(name) cmd_##name,
    static int (*const rows[])(const struct invocation *invocation) = {MAIN_COMMANDS(MAIN_ROW)};
#undef MAIN_ROW
    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        if (rows[i] == command->run)
            return true;
    }
    return false;
}

void option_spell(enum option option, char ret_name[OPTION_NAME_BYTES])
{
    const char *name = option_table[option].name;
    size_t size = strlen(name);

    MUST(size < OPTION_NAME_BYTES);
    for (size_t i = 0; i <= size; i++)
        ret_name[i] = name[i] == '_' ? '-' : name[i];
}
