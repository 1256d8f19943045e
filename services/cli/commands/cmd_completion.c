#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/cli/line/help.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/known_members.h"

static void print_options(option_set options, const char *before, const char *between)
{
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (!options((enum option)i))
            continue;
        char text[OPTION_TEXT_BYTES];
        help_option_text((enum option)i, text);
        (void)printf("%s%.*s%s", before, (int)strcspn(text, " "), text, between);
    }
}

/* The validators, or at least the nodes that this host knows. Nobody is asked: a line that is being
 * typed must not wait. */
static int print_nodes(const struct target *target)
{
    struct command_error ignored = {0};
    struct known_members *known = nullptr;
    struct cluster *cluster = mem_new(1, sizeof(*cluster));

    if (cluster_open(target, cluster, &ignored) != APM_OK)
        cluster->n = 0;
    bool has_genesis = known_members_read(cluster, &known, &ignored) == APM_OK;
    for (uint32_t i = 0; has_genesis && i < known->view.members.n; i++)
        (void)printf("%s\n", known->view.members.cards[i].id);
    for (uint32_t i = 0; !has_genesis && i < cluster->n; i++)
        (void)printf("%s\n", cluster->nodes[i].name);
    known_members_destroy(&known);
    free(cluster);
    return 0;
}

/* Completes the next word of every command that begins with the words so far. zsh runs this too. */
static void print_bash(void)
{
    (void)fputs("_apm2() {\n"
                "    local line=\"${COMP_WORDS[*]:1:$((COMP_CWORD-1))}\"\n"
                "    local at=${COMP_WORDS[COMP_CWORD]} offers=() command\n"
                "    case ${COMP_WORDS[COMP_CWORD-1]} in\n"
                "    --node | --to)\n"
                "        COMPREPLY=($(compgen -W "
                "\"$(apm2 completion nodes 2>/dev/null)\" -- \"$at\"))\n"
                "        return ;;\n"
                "    esac\n"
                "    while IFS= read -r command; do\n"
                "        [[ -z $line ]] && offers+=(\"${command%% *}\")\n"
                "        [[ -n $line && $command == \"$line \"* ]] && {\n"
                "            command=${command#\"$line \"}; offers+=(\"${command%% *}\"); }\n"
                "    done <<'COMMANDS'\n",
                stdout);
    for (uint32_t i = 0; i < n_commands; i++)
        (void)printf("%s\n", command_table[i].words);
    (void)fputs("COMMANDS\n    case \"$line \" in\n", stdout);
    for (uint32_t i = 0; i < n_commands; i++) {
        (void)printf("    \"%s \"*) offers+=(", command_table[i].words);
        print_options(command_table[i].options, "", " ");
        (void)fputs(") ;;\n", stdout);
    }
    (void)fputs("    esac\n    offers+=(", stdout);
    print_options(option_is_common, "", " ");
    (void)fputs(")\n    COMPREPLY=($(compgen -W \"${offers[*]}\" -- \"$at\"))\n}\n"
                "complete -o default -F _apm2 apm2\n",
                stdout);
}

/* zsh loads the installed file at the first Tab, so the last line has to answer that Tab. */
static void print_zsh(void)
{
    (void)fputs("#compdef apm2\nautoload -U bashcompinit && bashcompinit\n", stdout);
    print_bash();
    (void)fputs("[[ ${funcstack[1]} != _apm2 ]] || _bash_complete -o default -F _apm2\n", stdout);
}

/* Ends a line of fish with a description, which may contain quotes. */
static void print_fish_description(const char *text)
{
    (void)fputs(" -d '", stdout);
    for (; *text != 0; text++)
        (void)printf("%s%c", *text == '\'' || *text == '\\' ? "\\" : "", *text);
    (void)fputs("'\n", stdout);
}

/* `command` is nullptr for the options of all commands. */
static void print_fish_options(const struct command *command, option_set options)
{
    for (uint32_t i = 0; i < OPTION_END; i++) {
        if (!options((enum option)i))
            continue;
        char name[OPTION_NAME_BYTES];
        option_spell((enum option)i, name);
        (void)printf("complete -c apm2 -l '%s'", name);
        if (command != nullptr)
            (void)printf(" -n '__apm2_typed \"* %s *\"'", command->words);
        print_fish_description(command_option_help(command, (enum option)i));
    }
}

/* Offers each word of the command after the words before it. */
static void print_fish_words(const struct command *command)
{
    for (const char *word = command->words;; word++) {
        int size = (int)strcspn(word, " ");
        (void)printf("complete -c apm2 -f -n '__apm2_typed \" %.*s\"' -a '%.*s'",
                     (int)(word - command->words), command->words, size, word);
        word += size;
        if (*word == 0)
            break;
        (void)fputc('\n', stdout);
    }
    print_fish_description(command->summary);
}

static void print_fish(void)
{
    (void)fputs("function __apm2_typed\n"
                "    string match -q -- $argv (string join -- ' ' '' (commandline -opc)[2..] '')\n"
                "end\n",
                stdout);
    for (uint32_t i = 0; i < n_commands; i++) {
        print_fish_words(&command_table[i]);
        print_fish_options(&command_table[i], command_table[i].options);
    }
    print_fish_options(nullptr, option_is_common);
    (void)fputs("complete -c apm2 -x -l node -a '(apm2 completion nodes 2>/dev/null)'\n"
                "complete -c apm2 -x -l to -a '(apm2 completion nodes 2>/dev/null)'\n",
                stdout);
}

int cmd_completion(const struct invocation *invocation)
{
    const char *shell = invocation->args[0];
    if (strcmp(shell, "bash") == 0) {
        print_bash();
        return 0;
    }
    if (strcmp(shell, "zsh") == 0) {
        print_zsh();
        return 0;
    }
    if (strcmp(shell, "fish") == 0) {
        print_fish();
        return 0;
    }
    if (strcmp(shell, "nodes") == 0)
        return print_nodes(&invocation->target);
    return say_usage(invocation, "no completion for \"%s\": bash, zsh or fish", shell);
}
