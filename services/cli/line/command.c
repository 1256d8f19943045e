#include "services/cli/line/command.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/pure/base/quote.h"
#include "services/cli/line/suggest.h"

constexpr unsigned WORD_BYTES_MAX = 64;

struct parse {
    const char *words[WORDS_MAX];
    uint32_t n_words;
    bool only_words; /* after "--" */
    struct invocation *invocation;
    char *message;
};

__attribute__((format(printf, 2, 3))) static enum parse_verdict bad(struct parse *parse,
                                                                    const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(parse->message, PARSE_MESSAGE_BYTES, format, args);
    va_end(args);
    return PARSE_BAD;
}

bool has_value(const struct invocation *invocation, enum option option, const char *value)
{
    for (uint32_t i = 0; i < invocation->n_repeats; i++)
        if (invocation->repeats[i].option == option &&
            strcmp(invocation->repeats[i].value, value) == 0)
            return true;
    return false;
}

bool has_option(const struct invocation *invocation, enum option option)
{
    return invocation->option[option] != nullptr;
}

/* After an unquoted connection string, any stray word may be a piece of its password. */
static struct quote quote_stray(const struct parse *parse, const char *word)
{
    if (has_option(parse->invocation, OPTION_db) || has_option(parse->invocation, OPTION_from_db))
        return (struct quote){QUOTE_HIDDEN " (put the connection string in quotes)"};
    return quote_typed(word);
}

/* "--t0-key" matches the row t0_key. */
static bool is_option_name(const char *typed, size_t n, const char *name)
{
    if (strlen(name) != n)
        return false;
    for (size_t i = 0; i < n; i++) {
        char want = name[i] == '_' ? '-' : name[i];
        if (typed[i] != want)
            return false;
    }
    return true;
}

static enum option option_by_name(const char *typed, size_t n)
{
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (is_option_name(typed, n, option_table[i].name))
            return (enum option)i;
    }
    return OPTION_END;
}

static enum option option_by_letter(char letter)
{
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (option_table[i].shorthand != 0 && option_table[i].shorthand == letter)
            return (enum option)i;
    }
    return OPTION_END;
}

/* How many of the typed words the command's own words take up; 0 = another command. */
static uint32_t words_matched(const struct parse *parse, const char *words)
{
    uint32_t n = 0;
    while (*words != 0) {
        size_t length = strcspn(words, " ");
        if (n == parse->n_words || strlen(parse->words[n]) != length ||
            memcmp(parse->words[n], words, length) != 0)
            return 0;
        n++;
        words += length;
        words += *words == ' ';
    }
    return n;
}

/* The command that the first typed words name; how many words that are, 0 = none. */
static uint32_t find_command(struct parse *parse)
{
    uint32_t best = 0;
    for (uint32_t i = 0; i < n_commands; i++) {
        uint32_t n = words_matched(parse, command_table[i].words);
        if (n > best) {
            best = n;
            parse->invocation->command = &command_table[i];
        }
    }
    return best;
}

/* "; did you mean --json?", or nothing. It suggests only options that the command takes, if the
 * words read so far name a command. */
static struct suggestion option_meant(struct parse *parse, const char *name, size_t n)
{
    bool is_known = find_command(parse) > 0;
    return suggest_option(name, n, is_known ? parse->invocation->command->options : nullptr);
}

static enum parse_verdict give(struct parse *parse, enum option option, const char *value)
{
    struct invocation *invocation = parse->invocation;
    invocation->option[option] = value;
    if (option_table[option].argument == nullptr)
        return PARSE_OK;
    if (invocation->n_repeats == REPEATS_MAX)
        return bad(parse, "too many options");
    invocation->repeats[invocation->n_repeats].option = option;
    invocation->repeats[invocation->n_repeats].value = value;
    invocation->n_repeats++;
    return PARSE_OK;
}

/* After an unquoted variable that is not set, the next option would become the value. */
static bool looks_like_option(const char *word)
{
    if (word[0] != '-' || word[1] == 0)
        return false;
    return word[1] == '-' ? word[2] != '-'
                          : word[2] == 0 && option_by_letter(word[1]) != OPTION_END;
}

/* Reads one option at argv[*i] and, if it takes one, its value. */
static enum parse_verdict read_option(struct parse *parse, int n, char *const *argv, int *i)
{
    const char *typed = argv[*i];
    bool is_long = typed[1] == '-';
    const char *equals = is_long ? strchr(typed, '=') : nullptr;
    size_t n_name =
        equals != nullptr ? (size_t)(equals - typed) - 2 : strlen(typed) - (is_long ? 2 : 1);

    enum option option = OPTION_END;
    if (is_long)
        option = option_by_name(typed + 2, n_name);
    else if (n_name == 1)
        option = option_by_letter(typed[1]);
    if (option == OPTION_END) {
        const char *name = typed + (is_long ? 2 : 1);
        return bad(parse, "unknown option %s%s",
                   (is_long ? quote_typed(typed) : quote_stray(parse, typed)).text,
                   option_meant(parse, name, strcspn(name, "=")).text);
    }

    if (option_table[option].argument == nullptr) {
        if (equals != nullptr)
            return bad(parse, "%.*s takes no value", (int)(equals - typed), typed);
        return give(parse, option, "");
    }
    if (equals != nullptr)
        return give(parse, option, equals + 1);
    char long_name[OPTION_NAME_BYTES];
    option_spell(option, long_name);
    if (*i + 1 >= n)
        return bad(parse, "%s needs a value: %s %s", typed, typed, option_table[option].argument);
    *i += 1;
    if (looks_like_option(argv[*i]))
        return bad(parse,
                   "%s has no value, because an option follows it; if that is meant as its "
                   "value, write --%s=VALUE",
                   typed, long_name);
    return give(parse, option, argv[*i]);
}

/* As most programs have it. */
static const char version_option[] = "--version";

/* Does the command that was typed run another program, whose words are none of ours? */
static bool runs_program(struct parse *parse)
{
    return find_command(parse) > 0 &&
           strstr(parse->invocation->command->positionals, "-- ") != nullptr;
}

static enum parse_verdict split(struct parse *parse, int n, char *const *argv)
{
    if (n == 1 && strcmp(argv[0], version_option) == 0) {
        parse->words[parse->n_words++] = version_option + 2;
        return PARSE_OK;
    }
    for (int i = 0; i < n; i++) {
        const char *typed = argv[i];
        bool is_number = typed[0] == '-' && typed[1] >= '0' && typed[1] <= '9';
        bool is_option = !parse->only_words && typed[0] == '-' && typed[1] != 0 && !is_number;
        if (is_option && strcmp(typed, "--") == 0) {
            if (runs_program(parse)) {
                parse->invocation->program = argv + i + 1;
                return PARSE_OK;
            }
            parse->only_words = true;
            continue;
        }
        if (is_option) {
            enum parse_verdict verdict = read_option(parse, n, argv, &i);
            if (verdict != PARSE_OK)
                return verdict;
            continue;
        }
        if (parse->n_words == WORDS_MAX)
            return bad(parse, "too many words");
        parse->words[parse->n_words++] = typed;
    }
    return PARSE_OK;
}

/* The first n typed words with single spaces. */
static void join_words(const struct parse *parse, uint32_t n, char out[WORD_BYTES_MAX + 1])
{
    size_t size = 0;
    out[0] = 0;
    for (uint32_t i = 0; i < n && i < parse->n_words; i++) {
        int more = snprintf(out + size, WORD_BYTES_MAX + 1 - size, "%s%s", i > 0 ? " " : "",
                            parse->words[i]);
        if (more < 0 || size + (size_t)more > WORD_BYTES_MAX)
            return;
        size += (size_t)more;
    }
}

static enum parse_verdict unknown_command(struct parse *parse)
{
    char typed[WORD_BYTES_MAX + 1];
    uint32_t n_quoted = 0;
    struct suggestion meant = suggest_command(parse->words, parse->n_words, &n_quoted);

    join_words(parse, n_quoted, typed);
    return bad(parse, "unknown command \"%s\"%s", quote_stray(parse, typed).text, meant.text);
}

/* Do other words have to follow, as after "consensus" or "dev"? */
static bool is_group(const struct parse *parse, const char *typed)
{
    size_t size = strlen(typed);
    for (uint32_t i = 0; i < n_commands && parse->n_words > 0; i++) {
        const char *words = command_table[i].words;
        if (strncmp(words, typed, size) == 0 && words[size] == ' ')
            return true;
    }
    return false;
}

static enum parse_verdict match_command(struct parse *parse, uint32_t *ret_n_words)
{
    uint32_t best = find_command(parse);
    if (best > 0) {
        *ret_n_words = best;
        return PARSE_OK;
    }
    char typed[WORD_BYTES_MAX + 1];
    join_words(parse, parse->n_words, typed);
    if (!is_group(parse, typed))
        return unknown_command(parse);
    (void)snprintf(parse->message, PARSE_MESSAGE_BYTES, "%s", typed);
    return PARSE_GROUP;
}

static enum parse_verdict check_options(struct parse *parse)
{
    const struct invocation *invocation = parse->invocation;
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (invocation->option[i] == nullptr || invocation->command->options((enum option)i) ||
            option_is_common((enum option)i))
            continue;
        char name[OPTION_NAME_BYTES];
        option_spell((enum option)i, name);
        struct suggestion meant = option_meant(parse, name, strlen(name));
        return bad(parse, "\"%s\" takes no --%s%s", invocation->command->words, name, meant.text);
    }
    return PARSE_OK;
}

static bool is_one_of(const struct command *command, const char *words, const char *other_words)
{
    return strcmp(command->words, words) == 0 || strcmp(command->words, other_words) == 0;
}

static bool conflict(const struct command *command, enum option option, const char *earlier,
                     const char *later)
{
    if (strcmp(earlier, later) == 0)
        return false;
    if (option == OPTION_parameter)
        return strncmp(earlier, later, strcspn(earlier, "=") + 1) == 0;
    return !option_is_repeated(option) &&
           !(option == OPTION_prefix && is_one_of(command, "etcd import", "etcd export"));
}

static const char *advice_on_repeat(const struct command *command, enum option option)
{
    if (option == OPTION_actor_key)
        return "; for several organisations, use --actor-key t0";
    if (option == OPTION_prefix && command->options(OPTION_and_prefix))
        return "; give further prefixes with --and-prefix";
    return option == OPTION_parameter ? " for one name" : "; give it once";
}

/* An empty value usually comes from a variable that is not set. It may stand where it can only
 * leave out a text, or show more of what the user may read anyway. */
static bool may_be_empty(const struct invocation *invocation, enum option option)
{
    if (option == OPTION_prefix)
        return invocation->command->only_reads;
    return option == OPTION_reason || option == OPTION_etcd_read;
}

static const char *advice_on_empty(const struct command *command, enum option option)
{
    if (option != OPTION_prefix)
        return "";
    if (command->options(OPTION_all))
        return "; for all names, give --all";
    return command->options(OPTION_reset) ? "; for the parent's prefix, give --reset prefix"
                                          : "; give one, or leave the option out";
}

/* A type that has a star in its prefix can still be looked at and changed. */
static bool takes_no_star(const struct command *command, enum option option)
{
    if (option == OPTION_prefix)
        return strncmp(command->words, "schema ", 7) != 0 ||
               strcmp(command->words, "schema register") == 0;
    return option == OPTION_and_prefix || option == OPTION_etcd_read || option == OPTION_etcd_write;
}

/* No message shows a value, which may be secret. */
static enum parse_verdict check_values(struct parse *parse)
{
    const struct invocation *invocation = parse->invocation;
    const struct command *command = invocation->command;
    char name[OPTION_NAME_BYTES];

    for (uint32_t later = 0; later < invocation->n_repeats; later++) {
        const enum option option = invocation->repeats[later].option;
        const char *value = invocation->repeats[later].value;
        option_spell(option, name);
        if (value[0] == 0 && !may_be_empty(invocation, option))
            return bad(parse, "--%s is empty%s", name, advice_on_empty(command, option));
        if (strchr(value, '*') != nullptr && takes_no_star(command, option))
            return bad(parse, "--%s " PARSE_NO_PATTERN, name);
        for (uint32_t i = 0; i < later; i++)
            if (invocation->repeats[i].option == option &&
                conflict(command, option, invocation->repeats[i].value, value))
                return bad(parse, "--%s is given with different values%s", name,
                           advice_on_repeat(command, option));
    }
    return PARSE_OK;
}

static enum parse_verdict take_positionals(struct parse *parse, uint32_t n_words)
{
    struct invocation *invocation = parse->invocation;
    const struct command *command = invocation->command;

    for (uint32_t i = n_words; i < parse->n_words; i++)
        invocation->args[invocation->n_args++] = parse->words[i];
    if (has_option(invocation, OPTION_help))
        return PARSE_OK;
    bool needs_program =
        strstr(command->positionals, "-- ") != nullptr &&
        (invocation->program != nullptr || strstr(command->positionals, "[-- ") == nullptr);
    bool has_program = invocation->program != nullptr && invocation->program[0] != nullptr;
    if (invocation->n_args < command->min || (needs_program && !has_program))
        return bad(parse, "\"%s\" needs %s", command->words, command->positionals);
    if (invocation->n_args > 0 && command->max == 0 && command->options(OPTION_token_file))
        return bad(parse, "\"%s\" takes a token only from --token-file or APM2_ID_TOKEN",
                   command->words);
    if (invocation->n_args > command->max)
        return bad(parse, "\"%s\" does not take \"%s\"", command->words,
                   quote_stray(parse, invocation->args[command->max]).text);
    return PARSE_OK;
}

enum parse_verdict command_parse(int n, char *const *argv, struct invocation *ret_invocation,
                                 char ret_message[PARSE_MESSAGE_BYTES])
{
    struct parse parse = {.invocation = ret_invocation, .message = ret_message};
    *ret_invocation = (struct invocation){0};
    ret_message[0] = 0;

    enum parse_verdict verdict = split(&parse, n, argv);
    if (verdict != PARSE_OK) {
        (void)find_command(&parse); /* whose help to name */
        /* The error is reported as JSON even if --json stands behind the mistake. */
        for (int i = 0; i < n && strcmp(argv[i], "--") != 0; i++)
            if (strcmp(argv[i], "--json") == 0)
                ret_invocation->option[OPTION_json] = "";
        return verdict;
    }
    if (parse.n_words == 0)
        return PARSE_EMPTY;

    uint32_t n_words = 0;
    verdict = match_command(&parse, &n_words);
    if (verdict == PARSE_OK)
        verdict = check_options(&parse);
    if (verdict == PARSE_OK)
        verdict = take_positionals(&parse, n_words);
    if (verdict == PARSE_OK && !has_option(ret_invocation, OPTION_help))
        verdict = check_values(&parse);
    return verdict;
}

const struct command *command_find(const char *words)
{
    for (uint32_t i = 0; i < n_commands; i++) {
        if (strcmp(command_table[i].words, words) == 0)
            return &command_table[i];
    }
    return nullptr;
}
