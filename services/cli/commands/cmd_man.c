#include <ctype.h>

#include "services/cli/line/help.h"

/* Text in roff: a leading dot or quote and every backslash would be commands. */
static void print_roff(const char *text)
{
    if (*text == '.' || *text == '\'')
        (void)fputs("\\&", stdout);
    for (; *text != 0; text++) {
        if (*text == '-')
            (void)fputs("\\-", stdout);
        else if (*text == '\\')
            (void)fputs("\\e", stdout);
        else if (text[0] == '\n' && text[1] == '\n')
            (void)fputs("\n.PP", stdout);
        else
            (void)fputc(*text, stdout);
    }
}

static void print_section(const char *title)
{
    (void)fputs(".SH ", stdout);
    for (; *title != 0; title++)
        (void)fputc(toupper((unsigned char)*title), stdout);
    (void)fputc('\n', stdout);
}

static void print_options(const struct command *command, option_set options)
{
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (!options((enum option)i))
            continue;
        char text[OPTION_TEXT_BYTES];
        help_option_text((enum option)i, text);
        (void)fputs(".TP\n.B ", stdout);
        if (option_table[i].shorthand != 0)
            (void)printf("\\-%c, ", option_table[i].shorthand);
        print_roff(text);
        (void)fputc('\n', stdout);
        print_roff(command_option_help(command, (enum option)i));
        (void)fputc('\n', stdout);
    }
}

int cmd_man(const struct invocation *)
{
    (void)fputs(".TH APM2 1 \"\" \"apm2 " APM2_VERSION "\"\n"
                ".SH NAME\napm2 \\- use and operate an APM2 cluster\n"
                ".SH SYNOPSIS\n.B apm2\n.I COMMAND\n[options]\n",
                stdout);
    for (uint32_t i = 0; i < n_commands; i++) {
        const struct command *command = &command_table[i];
        if (i == 0 || command_group_title(command) != command_group_title(command - 1))
            print_section(command_group_title(command));
        (void)fputs(".SS ", stdout);
        print_roff(command->words);
        (void)fputc(' ', stdout);
        print_roff(command->positionals);
        (void)fputc('\n', stdout);
        print_roff(command->summary);
        (void)fputs(".\n", stdout);
        print_roff(command->details);
        (void)fputc('\n', stdout);
        print_options(command, command->options);
    }
    (void)fputs(".SH OPTIONS\nWith every command:\n", stdout);
    print_options(nullptr, option_is_common);
    (void)fputs(".SH EXIT STATUS\n" HELP_EXIT_CODES ".\n", stdout);
    return 0;
}
