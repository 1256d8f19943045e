#include "services/cli/line/help.h"

constexpr unsigned OPTION_HELP_COLUMN = 26;
constexpr unsigned COMMAND_COLUMNS_MIN = 20;

void help_option_text(enum option option, char out[OPTION_TEXT_BYTES])
{
    const char *argument = option_table[option].argument;
    char name[OPTION_NAME_BYTES];

    option_spell(option, name);
    (void)snprintf(out, OPTION_TEXT_BYTES, "--%s%s%s", name, argument != nullptr ? " " : "",
                   argument != nullptr ? argument : "");
}

/* ---- lines that fit HELP_COLUMNS ---- */

struct paragraph {
    FILE *out;
    size_t column;
    size_t indent; /* of the text, also in the lines after the first */
};

/* Prints the label. The text starts at `indent`, on the next line if the label is too long. */
static struct paragraph paragraph_begin(FILE *out, const char *label, size_t indent)
{
    size_t size = strlen(label);

    if (size > 0 && size >= indent)
        (void)fprintf(out, "%s\n%*s", label, (int)indent, "");
    else
        (void)fprintf(out, "%-*s", (int)indent, label);
    return (struct paragraph){out, indent, indent};
}

/* Adds text that is not to be broken. */
static void paragraph_add(struct paragraph *paragraph, const char *text, size_t size)
{
    bool is_first = paragraph->column == paragraph->indent;

    if (!is_first && paragraph->column + 1 + size > HELP_COLUMNS) {
        (void)fprintf(paragraph->out, "\n%*s", (int)paragraph->indent, "");
        paragraph->column = paragraph->indent;
        is_first = true;
    }
    (void)fprintf(paragraph->out, "%s%.*s", is_first ? "" : " ", (int)size, text);
    paragraph->column += size + !is_first;
}

static void print_paragraph(FILE *out, const char *label, size_t indent, const char *text)
{
    struct paragraph paragraph = paragraph_begin(out, label, indent);

    while (*text != 0) {
        size_t size = strcspn(text, " \n");
        paragraph_add(&paragraph, text, size);
        text += size;
        for (; *text == '\n'; text++) {
            (void)fputc('\n', out);
            paragraph = paragraph_begin(out, "", indent);
        }
        text += *text == ' ';
    }
    (void)fputc('\n', out);
}

/* ---- one command ---- */

/* With nullptr for the command, prints the options that all commands share. */
static void print_options(FILE *out, const struct command *command)
{
    const option_set options = command != nullptr ? command->options : option_is_common;

    (void)fputs(command != nullptr ? "\nOptions:\n" : "\nOptions of every command:\n", out);
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (!options((enum option)i))
            continue;
        char text[OPTION_TEXT_BYTES], label[OPTION_TEXT_BYTES + 8];
        help_option_text((enum option)i, text);
        if (option_table[i].shorthand != 0)
            (void)snprintf(label, sizeof(label), "  -%c, %s", option_table[i].shorthand, text);
        else
            (void)snprintf(label, sizeof(label), "      %s", text);
        print_paragraph(out, label, OPTION_HELP_COLUMN,
                        command_option_help(command, (enum option)i));
    }
}

/* Everything after "--" goes to the program that is run, so options stand before it. */
static void print_usage(FILE *out, const struct command *command)
{
    static const char label[] = "usage: apm2", options[] = "[options]";
    struct paragraph usage = paragraph_begin(out, label, sizeof(label));
    const char *program = strstr(command->positionals, " -- ");
    if (program == nullptr)
        program = strstr(command->positionals, " [-- ");
    size_t size = program != nullptr ? (size_t)(program - command->positionals)
                                     : strlen(command->positionals);

    paragraph_add(&usage, command->words, strlen(command->words));
    if (size > 0)
        paragraph_add(&usage, command->positionals, size);
    for (uint32_t i = 0; i < OPTION_END; i++) {
        char text[OPTION_TEXT_BYTES];
        if (!command_requires(command, (enum option)i))
            continue;
        help_option_text((enum option)i, text);
        paragraph_add(&usage, text, strlen(text));
    }
    if (!option_set_is_empty(command->options))
        paragraph_add(&usage, options, strlen(options));
    if (program != nullptr)
        paragraph_add(&usage, program + 1, strlen(program + 1));
    (void)fputc('\n', out);
}

int help_print(FILE *out, const struct command *command)
{
    char label[HELP_COLUMNS];

    (void)snprintf(label, sizeof(label), "apm2 %s -", command->words);
    print_paragraph(out, label, strlen(label) + 1, command->summary);
    (void)fputc('\n', out);
    print_usage(out, command);
    if (command->details[0] != 0) {
        (void)fputc('\n', out);
        print_paragraph(out, "", 0, command->details);
    }
    if (!option_set_is_empty(command->options))
        print_options(out, command);
    print_options(out, nullptr);
    return 0;
}

/* ---- lists of commands ---- */

struct selection {
    const char *words; /* only commands that begin with these; nullptr = any */
    bool is_main_only;
};

static bool is_selected(const struct selection *selection, const struct command *command)
{
    if (selection->words == nullptr)
        return !selection->is_main_only || command_is_main(command);
    size_t size = strlen(selection->words);
    return strncmp(command->words, selection->words, size) == 0 && command->words[size] == ' ';
}

/* The rows of command_table from `first` to before `end`, which are one group. */
static void print_task(FILE *out, const struct selection *selection, uint32_t first, uint32_t end)
{
    size_t width = 0;

    for (uint32_t i = first; i < end; i++) {
        size_t size = strlen(command_table[i].words);
        width = is_selected(selection, &command_table[i]) && size > width ? size : width;
    }
    if (width == 0)
        return;
    width = width > COMMAND_COLUMNS_MIN ? width : COMMAND_COLUMNS_MIN;
    (void)fprintf(out, "\n%s:\n", command_group_title(&command_table[first]));
    for (uint32_t i = first; i < end; i++) {
        char label[HELP_COLUMNS];
        (void)snprintf(label, sizeof(label), "  %s", command_table[i].words);
        if (is_selected(selection, &command_table[i]))
            print_paragraph(out, label, 2 + width + 2, command_table[i].summary);
    }
}

static void print_commands(FILE *out, const struct selection *selection)
{
    for (uint32_t first = 0, end = 0; first < n_commands; first = end) {
        const char *title = command_group_title(&command_table[first]);
        while (end < n_commands && command_group_title(&command_table[end]) == title)
            end++;
        print_task(out, selection, first, end);
    }
}

int help_print_group(FILE *out, const char *words)
{
    (void)fprintf(out, "apm2 %s is followed by another word.\n", words);
    print_commands(out, &(struct selection){.words = words});
    (void)fputs("\n`apm2 help COMMAND` explains one command.\n", out);
    return 0;
}

int help_print_overview(FILE *out, bool is_all)
{
    (void)fputs("apm2 - use and operate an APM2 cluster\n\nusage: apm2 COMMAND [options]\n", out);
    print_commands(out, &(struct selection){.is_main_only = !is_all});
    if (is_all) {
        print_options(out, nullptr);
        (void)fputs("\nExit codes:\n" HELP_EXIT_CODES "\n", out);
    }
    (void)fputs("\n`apm2 help COMMAND` explains one command.\n", out);
    if (!is_all)
        (void)fprintf(out,
                      "`apm2 help --all` lists all %u commands, common options and exit codes.\n",
                      n_commands);
    return 0;
}
