/* The argument parser, against the real command table. */
#include "tests/support/golden.h"
#include "tests/support/unit.h"

#include "common/pure/base/quantity.h"
#include "services/cli/line/command.h"
#include "services/cli/line/help.h"
#include "services/cli/line/say.h"
#include "services/cli/line/suggest.h"

static enum parse_verdict parse(const char *line, struct invocation *invocation, char *message)
{
    static char copy[512];
    char *argv[32];
    int n = 0;
    (void)snprintf(copy, sizeof(copy), "%s", line);
    char *rest = copy;
    for (char *word = strsep(&rest, " "); word != nullptr; word = strsep(&rest, " ")) {
        if (word[0] != 0)
            argv[n++] = word;
    }
    return command_parse(n, argv, invocation, message);
}

static const struct good {
    const char *line;
    const char *words;
    uint32_t n_args;
    enum option option; /* OPTION_END = none */
    const char *value;
} good_rows[] = {
    {"consensus status", "consensus status", 0, OPTION_END, nullptr},
    {"consensus validators --json", "consensus validators", 0, OPTION_json, ""},
    {"--json consensus validators", "consensus validators", 0, OPTION_json, ""},
    {"consensus --json validators", "consensus validators", 0, OPTION_json, ""},
    {"--node n3 consensus status", "consensus status", 0, OPTION_node, "n3"},
    {"consensus status --node=n3", "consensus status", 0, OPTION_node, "n3"},
    {"consensus metrics --period 300", "consensus metrics", 0, OPTION_period, "300"},
    {"consensus genesis create --t0-key a", "consensus genesis create", 0, OPTION_t0_key, "a"},
    {"dev logs n1 n2 -f", "dev logs", 2, OPTION_follow, ""},
    {"dev down n2", "dev down", 1, OPTION_END, nullptr},
    {"event submit -", "event submit", 1, OPTION_END, nullptr},
    {"observe put -7 --id x", "observe put", 1, OPTION_id, "x"},
    {"event submit -- --odd-name", "event submit", 1, OPTION_END, nullptr},
    {"event submit f --bundle 20 --bundle 20", "event submit", 1, OPTION_bundle, "20"},
    {"approval deny d/1 --reason=", "approval deny", 1, OPTION_reason, ""},
    {"lease issue --help", "lease issue", 0, OPTION_help, ""},
    {"help consensus status", "help", 2, OPTION_END, nullptr},
};

START_TEST(understood)
{
    const struct good *row = &good_rows[_i];
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];

    ck_assert_msg(parse(row->line, &invocation, message) == PARSE_OK, "%s: %s", row->line, message);
    ck_assert_str_eq(invocation.command->words, row->words);
    ck_assert_uint_eq(invocation.n_args, row->n_args);
    if (row->option != OPTION_END)
        ck_assert_str_eq(invocation.option[row->option], row->value);
}
END_TEST

static const struct wrong {
    const char *line;
    const char *message;
} wrong_rows[] = {
    {"consensus statsu",
     "unknown command \"consensus statsu\"; did you mean \"consensus status\"?"},
    {"consenus status", "unknown command \"consenus status\"; did you mean \"consensus status\"?"},
    {"dve up", "unknown command \"dve up\"; did you mean \"dev up\"?"},
    {"frobnicate", "unknown command \"frobnicate\""},
    {"lock x", "unknown command \"lock\"; did you mean \"lease hold\"?"},
    {"backup", "unknown command \"backup\"; did you mean \"ledger export\"?"},
    {"leas", "unknown command \"leas\"; did you mean \"lease\"?"},
    {"lease isue db/a", "unknown command \"lease isue\"; did you mean \"lease issue\"?"},
    {"object set a", "unknown command \"object set\"; did you mean \"object put\"?"},
    {"lease ls", "unknown command \"lease ls\"; did you mean \"lease list\"?"},
    {"Lease list", "unknown command \"Lease list\"; did you mean \"lease list\"?"},
    {"list keys", "unknown command \"list keys\"; did you mean \"key list\"?"},
    {"lease-list", "unknown command \"lease-list\"; did you mean \"lease list\"?"},
    {"ledger verify", "unknown command \"ledger verify\"; did you mean \"ledger verify-chain\"?"},
    {"verify-chain", "unknown command \"verify-chain\"; did you mean \"ledger verify-chain\"?"},
    {"consensus genesis craete",
     "unknown command \"consensus genesis craete\"; did you mean \"consensus genesis create\"?"},
    {"hlep lease", "unknown command \"hlep\"; did you mean \"help\"?"},
    {"status", "unknown command \"status\"; did you mean \"dev status\", \"consensus status\" or "
               "\"sync status\"?"},
    {"lease acquire db/a", "unknown command \"lease acquire\"; \"lease\" is followed by hold, "
                           "issue, renew, release, list, get, "
                           "watch or history"},
    {"lease list --prefx=a/", "unknown option --prefx=***; did you mean --prefix?"},
    {"db migrate postgresql://u:secret@h", "\"db migrate\" does not take \"postgresql:***\""},
    {"db migrate --db password=my secret",
     "\"db migrate\" does not take \"*** (put the connection string in quotes)\""},
    {"lease list --pre a/", "unknown option --pre; did you mean --prefix?"},
    {"lease list -json", "unknown option -json; did you mean --json?"},
    {"lease issue a --tll 5s", "unknown option --tll; did you mean --ttl?"},
    {"lease list --tll", "unknown option --tll; did you mean --all?"},
    {"lease list --frsh", "unknown option --frsh"},
    {"lease list --nodes n1", "\"lease list\" takes no --nodes; did you mean --node?"},
    {"consensus status --jsno", "unknown option --jsno; did you mean --json?"},
    {"consensus status --frobnicate", "unknown option --frobnicate"},
    {"consensus status -q", "unknown option -q"},
    {"consensus status --fresh", "\"consensus status\" takes no --fresh"},
    {"consensus status extra", "\"consensus status\" does not take \"extra\""},
    {"consensus metrics --period", "--period needs a value: --period SECONDS"},
    {"consensus status --json=yes", "--json takes no value"},
    {"event submit", "\"event submit\" needs FILE|-"},
    {"event submit a b", "\"event submit\" does not take \"b\""},
    {"lease hold r", "\"lease hold\" needs RESOURCE -- COMMAND..."},
    {"lease hold r --", "\"lease hold\" needs RESOURCE -- COMMAND..."},
    {"lease hold r s -- true", "\"lease hold\" does not take \"s\""},
};

START_TEST(refused_with_a_reason)
{
    const struct wrong *row = &wrong_rows[_i];
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];

    ck_assert_msg(parse(row->line, &invocation, message) == PARSE_BAD, "%s", row->line);
    ck_assert_str_eq(message, row->message);
}
END_TEST

START_TEST(the_words_of_a_program_are_left_to_it)
{
    char *argv[] = {"lease", "hold",     "r",  "--ttl", "5s",   "--",
                    "make",  "--jobs=2", "--", "x",     nullptr};
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];

    ck_assert_int_eq(command_parse(10, argv, &invocation, message), PARSE_OK);
    ck_assert_uint_eq(invocation.n_args, 1);
    ck_assert_ptr_eq(invocation.program, argv + 6);
}
END_TEST

START_TEST(nothing_is_no_command)
{
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];
    ck_assert_int_eq(parse("", &invocation, message), PARSE_EMPTY);
    ck_assert_int_eq(parse("--json", &invocation, message), PARSE_EMPTY);
    ck_assert(has_option(&invocation, OPTION_json));
}
END_TEST

START_TEST(the_first_words_of_several_commands_are_a_group)
{
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];
    ck_assert_int_eq(parse("key", &invocation, message), PARSE_GROUP);
    ck_assert_str_eq(message, "key");
    ck_assert_int_eq(parse("consensus byzantine-evidence --help", &invocation, message),
                     PARSE_GROUP);
    ck_assert_str_eq(message, "consensus byzantine-evidence");
    ck_assert(has_option(&invocation, OPTION_help));
}
END_TEST

START_TEST(repeated_options_keep_their_order)
{
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];
    ck_assert_int_eq(
        parse("consensus genesis create --card a --name x --card b", &invocation, message),
        PARSE_OK);
    ck_assert_uint_eq(invocation.n_repeats, 3);
    ck_assert_str_eq(invocation.repeats[0].value, "a");
    ck_assert_int_eq(invocation.repeats[1].option, OPTION_name);
    ck_assert_str_eq(invocation.repeats[2].value, "b");
}
END_TEST

/* No argv, however long, may write past an invocation. */
START_TEST(too_much_is_refused)
{
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];
    char *argv[2 * REPEATS_MAX + 10];
    int n = 0;
    char word[] = "n1", option[] = "--card", value[] = "x";
    for (; n < (int)WORDS_MAX + 1; n++)
        argv[n] = word;
    ck_assert_int_eq(command_parse(n, argv, &invocation, message), PARSE_BAD);
    for (n = 0; n < (int)(2 * REPEATS_MAX + 4); n += 2) {
        argv[n] = option;
        argv[n + 1] = value;
    }
    ck_assert_int_eq(command_parse(n, argv, &invocation, message), PARSE_BAD);
    char long_word[5000];
    memset(long_word, 'x', sizeof(long_word) - 1);
    long_word[sizeof(long_word) - 1] = 0;
    argv[0] = long_word;
    ck_assert_int_eq(command_parse(1, argv, &invocation, message), PARSE_BAD);
}
END_TEST

/* What the table must be like for the parser and the help to work. */
START_TEST(the_table_is_sound)
{
    for (uint32_t i = 0; i < n_commands; i++) {
        const struct command *command = &command_table[i];
        ck_assert_msg(command->min <= command->max, "%s", command->words);
        ck_assert_msg(command->max < WORDS_MAX - 4, "%s", command->words);
        ck_assert_msg(command->summary[0] != 0, "%s", command->words);
        for (enum option option = 0; option < OPTION_END; option++)
            if (command->options(option))
                ck_assert_msg(!option_is_common(option), "%s", command->words);
        /* What follows "--" is a program, and no positional. */
        ck_assert_msg((command->max > 0) == (strcspn(command->positionals, "-") > 0), "%s",
                      command->words);
        ck_assert_ptr_eq(command_find(command->words), command);
    }
    for (uint32_t i = 0; i < OPTION_END; i++) {
        for (uint32_t j = 0; j < i; j++)
            ck_assert_msg(option_table[i].shorthand == 0 ||
                              option_table[i].shorthand != option_table[j].shorthand,
                          "-%c twice", option_table[i].shorthand);
    }
}
END_TEST

/* The two overviews, then each command's page. */
static void put_help(FILE *out)
{
    ck_assert_int_eq(help_print_overview(out, false), 0);
    (void)fputs("\n---- apm2 help --all\n", out);
    ck_assert_int_eq(help_print_overview(out, true), 0);
    for (uint32_t i = 0; i < n_commands; i++) {
        (void)fprintf(out, "\n---- apm2 help %s\n", command_table[i].words);
        ck_assert_int_eq(help_print(out, &command_table[i]), 0);
    }
}

static void put_main_commands(FILE *out)
{
    ck_assert_int_eq(help_print_overview(out, false), 0);
}

static void put_all_commands(FILE *out)
{
    ck_assert_int_eq(help_print_overview(out, true), 0);
}

/* Valid until the next call. */
static const char *text_of(void (*put)(FILE *out))
{
    static char text[256 * KIB];
    FILE *out = fmemopen(text, sizeof(text), "w");
    ck_assert_ptr_nonnull(out);
    put(out);
    ck_assert_int_lt(ftell(out), (long)sizeof(text) - 1);
    (void)fclose(out);
    return text;
}

START_TEST(help_fits_80_columns)
{
    for (const char *line = text_of(put_help); *line != 0; line = strchr(line, '\n') + 1) {
        int size = (int)strcspn(line, "\n");
        ck_assert_msg(size <= 80, "too long: %.*s", size, line);
    }
}
END_TEST

START_TEST(the_overview_is_short_and_begins_with_leases)
{
    const char *text = text_of(put_main_commands);
    uint32_t n_lines = 0;

    for (const char *at = text; *at != 0; at++)
        n_lines += *at == '\n';
    ck_assert_uint_le(n_lines, 50);
    ck_assert_ptr_eq(strstr(text, "\n  "), strstr(text, "\n  lease "));
    ck_assert_ptr_nonnull(strstr(text, "apm2 help --all"));
    ck_assert_ptr_nonnull(strstr(text, "\n  observe "));
    ck_assert_ptr_nonnull(strstr(text, "\n  schema "));
    ck_assert_ptr_nonnull(strstr(text, "\n  proof "));
}
END_TEST

START_TEST(help_all_lists_every_command_under_its_group)
{
    const char *text = text_of(put_all_commands);

    for (uint32_t i = 0; i < n_commands; i++) {
        char row[128];
        (void)snprintf(row, sizeof(row), "\n  %s  ", command_table[i].words);
        const char *title = strstr(text, command_group_title(&command_table[i]));
        const char *at = strstr(text, row);
        ck_assert_msg(title != nullptr && at != nullptr && at > title && at < strstr(title, "\n\n"),
                      "%s", command_table[i].words);
    }
    ck_assert_str_eq(command_group_title(command_find("fence run")), "Leases and fences");
    ck_assert_str_eq(command_group_title(command_find("help")), "About this program");
}
END_TEST

/* Swaps two adjacent letters at each place of each command. */
START_TEST(every_command_is_suggested_for_a_slip_in_it)
{
    for (uint32_t i = 0; i < n_commands; i++) {
        const char *words = command_table[i].words;
        for (size_t at = 0; words[at + 1] != 0; at++) {
            char line[64], quoted[64], message[PARSE_MESSAGE_BYTES];
            struct invocation invocation;
            if (words[at] == words[at + 1] || words[at] == ' ' || words[at + 1] == ' ')
                continue;
            (void)snprintf(line, sizeof(line), "%s", words);
            line[at] = words[at + 1];
            line[at + 1] = words[at];
            (void)snprintf(quoted, sizeof(quoted), "\"%s\"", words);
            ck_assert_int_eq(parse(line, &invocation, message), PARSE_BAD);
            ck_assert_msg(strstr(message, quoted) != nullptr, "%s", message);
        }
    }
}
END_TEST

START_TEST(help_names_every_command_and_option)
{
    const char *text = text_of(put_help);
    for (uint32_t i = 0; i < n_commands; i++)
        ck_assert_msg(strstr(text, command_table[i].words) != nullptr, "%s",
                      command_table[i].words);
    for (uint32_t i = 0; i < OPTION_END; i++) {
        char option[OPTION_TEXT_BYTES];
        help_option_text((enum option)i, option);
        ck_assert_msg(strstr(text, option) != nullptr, "%s", option);
    }
}
END_TEST

START_TEST(an_option_is_explained_for_its_command)
{
    ck_assert(strstr(command_option_help(command_find("observe add"), OPTION_id), "observed"));
    ck_assert(strstr(command_option_help(command_find("node init"), OPTION_id), "node"));
    for (const struct command *command = command_table; command < command_table + n_commands;
         command++) {
        for (enum option option = 0; option < OPTION_END; option++)
            if (command_option_help(command, option) != command_option_help(nullptr, option))
                ck_assert_msg(command->options(option), "%s lacks the option", command->words);
    }
}
END_TEST

/* What users read changes on purpose only. */
START_TEST(help_is_as_released)
{
    golden_check("help.txt", put_help);
}
END_TEST

/* A refused line still names the command whose help explains it. */
START_TEST(a_refusal_knows_its_command)
{
    struct invocation invocation;
    char message[PARSE_MESSAGE_BYTES];
    ck_assert_int_eq(parse("lease issue db --tll 5s", &invocation, message), PARSE_BAD);
    ck_assert_ptr_nonnull(invocation.command);
    ck_assert_str_eq(invocation.command->words, "lease issue");
    ck_assert_int_eq(parse("--tll lease issue", &invocation, message), PARSE_BAD);
    ck_assert_ptr_null(invocation.command);
}
END_TEST

static const struct distance {
    const char *a, *b;
    uint32_t want;
} distances[] = {
    {"", "", 0},       {"abc", "abc", 0},       {"abc", "abd", 1}, {"abc", "ab", 1},
    {"abc", "acb", 1}, {"status", "statsu", 1}, {"", "abc", 3},    {"kitten", "sitting", 3},
};

START_TEST(edits_are_counted)
{
    const struct distance *row = &distances[_i];
    ck_assert_uint_eq(edit_distance(row->a, row->b), row->want);
    ck_assert_uint_eq(edit_distance(row->b, row->a), row->want);
}
END_TEST

static const struct duration {
    const char *text;
    bool ok;
    uint64_t ms;
} durations[] = {
    {"500ms", true, 500},
    {"10s", true, 10000},
    {"2m", true, 120000},
    {"1h", true, 3600000},
    {"0s", true, 0},
    {"10", false, 0},
    {"s", false, 0},
    {"-1s", false, 0},
    {"1.5s", true, 1500},
    {"10 s", true, 10000},
    {"", false, 0},
    {"10sx", false, 0},
    {"99999999999999999999s", false, 0},
    {"18446744073709551615d", false, 0},
};

START_TEST(durations_need_units)
{
    const struct duration *row = &durations[_i];
    uint64_t ms = 7;
    ck_assert_msg(quantity_read(row->text, duration_units, &ms) == row->ok, "%s", row->text);
    ck_assert_uint_eq(ms, row->ok ? row->ms : 7);
}
END_TEST

static const struct next {
    const char *cluster; /* nullptr: not named on the line */
    const char *said, *want;
} nexts[] = {
    {nullptr, "apm2 doctor", "apm2 doctor"},
    {"/c", "apm2 doctor", "apm2 --cluster /c doctor"},
    {"/c", "apm2 dev down, then apm2 dev up --fresh",
     "apm2 --cluster /c dev down, then apm2 --cluster /c dev up --fresh"},
    {"/c", "apm2 --cluster /c doctor", "apm2 --cluster /c doctor"},
    {"/c", "apm2 help lease issue", "apm2 help lease issue"},
    {"/c", "apm2 dev up --dir /d", "apm2 dev up --dir /d"},
    {"/c", "df -h", "df -h"},
    {"/c", "createdb --owner apm2 apm2", "createdb --owner apm2 apm2"},
    {"/c", "add --yes, or run -- apm2 doctor", "add --yes, or run -- apm2 --cluster /c doctor"},
    {"/c", "install -o apm2 -g apm2 d; apm2 doctor",
     "install -o apm2 -g apm2 d; apm2 --cluster /c doctor"},
    {"/c d", "apm2 lease get 'a apm2 --dir'", "apm2 --cluster '/c d' lease get 'a apm2 --dir'"},
    {"/my c", "apm2 doctor", "apm2 --cluster '/my c' doctor"},
    {"/x's", "apm2 doctor", "apm2 --cluster '/x'\\''s' doctor"},
};

START_TEST(what_is_suggested_can_be_typed)
{
    const struct next *row = &nexts[_i];
    struct invocation invocation = {.option[OPTION_cluster] = row->cluster};

    ck_assert_str_eq(say_next(&invocation, row->said).text, row->want);
}
END_TEST

static const struct next nexts_on_n3[] = {
    {nullptr, "apm2 ledger repair", "apm2 --node n3 ledger repair"},
    {"/c", "apm2 ledger repair", "apm2 --cluster /c --node n3 ledger repair"},
    {nullptr, "apm2 service list --node n2", "apm2 service list --node n2"},
    {"/c", "apm2 dev restart n2", "apm2 --cluster /c dev restart n2"},
};

START_TEST(what_is_suggested_is_about_the_same_node)
{
    const struct next *row = &nexts_on_n3[_i];
    struct invocation invocation = {.option[OPTION_cluster] = row->cluster};

    invocation.option[OPTION_node] = "n3";
    ck_assert_str_eq(say_next(&invocation, row->said).text, row->want);
}
END_TEST

START_TEST(no_value_is_dropped_or_taken_for_everything)
{
    static const char *const rows[][2] = {
        {"capability grant x --prefix a/ --prefix=b/", "--prefix is given with different values"},
        {"gateway add x --prefix a/ --prefix b/", "with --and-prefix"},
        {"gateway add x --prefix a/ --and-prefix b/ --and-prefix c/", nullptr},
        {"etcd export x URL --prefix a/ --prefix b/", nullptr},
        {"key new -o a --output b", "--output is given"},
        {"dev up --parameter leases_max=1 --parameter leases_max=2", "for one name"},
        {"dev up --parameter leases_max=1 --parameter actors_max=1", nullptr},
        {"capability grant x --right a/b --right c/d --prefix a --prefix a --json --json", nullptr},
        {"object delete --prefix=", "--prefix is empty; for all names, give --all"},
        {"capability amend x --prefix=", "--reset prefix"},
        {"gateway add x --and-prefix=", "--and-prefix is empty"},
        {"gateway add x --etcd-write=", "--etcd-write is empty"},
        {"object put a b --request-id=", "--request-id is empty"},
        {"object get a --namespace=", "--namespace is empty"},
        {"capability amend x --prefix --dry-run", "--prefix has no value"},
        {"object delete --prefix -y", "--prefix has no value"},
        {"lease hold r --holder -- true", "--holder has no value"},
        {"approval deny d/1 --reason=--json", nullptr},
        {"object put a --file -", nullptr},
        {"object watch --prefix=", nullptr},
        {"object delete --prefix x/*", "--prefix is not a pattern"},
        {"lease list --prefix x/*", "--prefix is not a pattern"},
        {"schema register f --prefix x/*", "--prefix is not a pattern"},
        {"schema history --prefix x/*", nullptr},
    };
    char message[PARSE_MESSAGE_BYTES];
    struct invocation invocation;

    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        const enum parse_verdict verdict = parse(rows[i][0], &invocation, message);
        ck_assert_msg(rows[i][1] != nullptr
                          ? verdict == PARSE_BAD && strstr(message, rows[i][1]) != nullptr
                          : verdict == PARSE_OK,
                      "%s: %s", rows[i][0], message);
    }
}
END_TEST

UNIT_MAIN("commands", nullptr, nullptr, {
    tcase_add_loop_test(tc, what_is_suggested_can_be_typed, 0, N_ELEMENTS(nexts));
    tcase_add_loop_test(tc, what_is_suggested_is_about_the_same_node, 0, N_ELEMENTS(nexts_on_n3));
    tcase_add_loop_test(tc, understood, 0, N_ELEMENTS(good_rows));
    tcase_add_loop_test(tc, refused_with_a_reason, 0, N_ELEMENTS(wrong_rows));
    tcase_add_test(tc, the_words_of_a_program_are_left_to_it);
    tcase_add_test(tc, nothing_is_no_command);
    tcase_add_test(tc, the_first_words_of_several_commands_are_a_group);
    tcase_add_test(tc, repeated_options_keep_their_order);
    tcase_add_test(tc, too_much_is_refused);
    tcase_add_test(tc, the_table_is_sound);
    tcase_add_test(tc, help_names_every_command_and_option);
    tcase_add_test(tc, an_option_is_explained_for_its_command);
    tcase_add_test(tc, help_fits_80_columns);
    tcase_add_test(tc, the_overview_is_short_and_begins_with_leases);
    tcase_add_test(tc, help_all_lists_every_command_under_its_group);
    tcase_add_test(tc, every_command_is_suggested_for_a_slip_in_it);
    tcase_add_test(tc, help_is_as_released);
    tcase_add_test(tc, a_refusal_knows_its_command);
    tcase_add_loop_test(tc, edits_are_counted, 0, N_ELEMENTS(distances));
    tcase_add_loop_test(tc, durations_need_units, 0, N_ELEMENTS(durations));
    tcase_add_test(tc, no_value_is_dropped_or_taken_for_everything);
})
