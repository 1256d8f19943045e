#include "services/cli/line/suggest.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

constexpr unsigned WORD_BYTES_MAX = 64;
constexpr unsigned GUESSES_MAX = 3;
constexpr unsigned GUESSES_LISTED_MAX = 32;

/* The cost of a guess is the number of typing mistakes that it assumes, plus these. */
constexpr unsigned COST_SWAPPED = 1;      /* "list lease" */
constexpr unsigned COST_WORD_OMITTED = 3; /* "verify-chain" without "ledger" */
constexpr unsigned COST_WORD_UNKNOWN =
    4; /* "lease acquire": more than any misspelling of one word */
#define COST_UNLIKE UINT32_MAX

/* Is `typed` the beginning of the word or of one of its parts, as "verify" of "verify-chain"? */
static bool abbreviates(const char *typed, const char *word)
{
    const char *at = strstr(word, typed);
    return strlen(typed) >= 3 && at != nullptr && (at == word || at[-1] == '-');
}

static uint32_t word_cost(struct span typed, struct span word)
{
    char lower[WORD_BYTES_MAX + 1] = "", known[WORD_BYTES_MAX + 1] = "";

    if (typed.size > WORD_BYTES_MAX || word.size > WORD_BYTES_MAX)
        return COST_UNLIKE;
    for (size_t i = 0; i < typed.size; i++)
        lower[i] = (char)tolower(typed.data[i]);
    memcpy(known, word.data, word.size);
    uint32_t distance = edit_distance(lower, known);
    if (distance > 1 && abbreviates(lower, known))
        return 1;
    bool is_alike = 2 * (size_t)distance <= word.size && distance <= (word.size < 9 ? 2u : 3u);
    return is_alike ? distance : COST_UNLIKE;
}

__attribute__((format(printf, 2, 3))) static void append(struct suggestion *suggestion,
                                                         const char *format, ...)
{
    size_t size = strlen(suggestion->text);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(suggestion->text + size, sizeof(suggestion->text) - size, format, args);
    va_end(args);
}

/* ---- options ---- */

struct suggestion suggest_option(const char *name, size_t size, option_set allowed)
{
    struct suggestion best = {""};
    uint32_t best_cost = COST_UNLIKE;

    for (uint32_t i = 0; i < OPTION_END; i++) {
        char known[OPTION_NAME_BYTES];
        option_spell((enum option)i, known);
        uint32_t cost = word_cost(span_of(name, size), span_of(known, strlen(known)));
        if ((allowed == nullptr || allowed((enum option)i) || option_is_common((enum option)i)) &&
            cost < best_cost) {
            best_cost = cost;
            (void)snprintf(best.text, sizeof(best.text), "; did you mean --%s?", known);
        }
    }
    return best;
}

/* ---- commands ---- */

/* Distinct texts, borrowed from the command table. */
struct texts {
    struct span list[GUESSES_LISTED_MAX];
    uint32_t n;
};

static void texts_add(struct texts *texts, struct span text)
{
    for (uint32_t i = 0; i < texts->n; i++) {
        if (texts->list[i].size == text.size && !memcmp(texts->list[i].data, text.data, text.size))
            return;
    }
    if (texts->n < GUESSES_LISTED_MAX)
        texts->list[texts->n++] = text;
}

/* "a, b or c", each between two quotes. */
static void append_texts(struct suggestion *suggestion, const struct texts *texts,
                         const char *quote)
{
    for (uint32_t i = 0; i < texts->n; i++) {
        const char *before = i + 1 < texts->n ? ", " : " or ";
        append(suggestion, "%s%s%.*s%s", i > 0 ? before : "", quote, (int)texts->list[i].size,
               (const char *)texts->list[i].data, quote);
    }
}

/* A command, or the first words of several commands. */
struct guess {
    struct span words;
    uint32_t cost;
    uint32_t n_typed;      /* how many typed words it is about */
    bool has_unknown_word; /* the last of them resembles nothing that can follow `words` */
};

/* The cheapest guesses so far. */
struct guesses {
    struct guess best;
    struct texts equal; /* the words of `best` and of others with its cost */
};

static void consider(struct guesses *guesses, struct guess guess)
{
    if (guess.cost < guesses->best.cost)
        *guesses = (struct guesses){.best = guess};
    if (guess.cost != COST_UNLIKE && guess.cost == guesses->best.cost &&
        guesses->equal.n < GUESSES_MAX)
        texts_add(&guesses->equal, guess.words);
}

static const char *next_word(const char *at)
{
    at += strcspn(at, " ");
    return at + (*at == ' ');
}

struct typed {
    const char *const *words;
    uint32_t n;
    uint32_t cost; /* of assuming this order */
};

/* Compares the typed words with those of a command, beginning at its word `at`. */
static struct guess compare(const struct typed *typed, const char *words, const char *at)
{
    struct guess guess = {.words = span_of(words, 0),
                          .cost = typed->cost + (at != words ? COST_WORD_OMITTED : 0)};

    for (; *at != 0 && guess.n_typed < typed->n; at = next_word(at)) {
        const char *word = typed->words[guess.n_typed++];
        size_t size = strcspn(at, " ");
        uint32_t cost = word_cost(span_of(word, strlen(word)), span_of(at, size));
        if (cost == COST_UNLIKE) {
            guess.has_unknown_word = true;
            guess.cost = guess.n_typed > 1 ? guess.cost + COST_WORD_UNKNOWN : COST_UNLIKE;
            break;
        }
        guess.cost += cost;
        guess.words = span_of(words, (size_t)(at - words) + size);
    }
    return guess;
}

static bool begins_with_word(const char *words, const char *first, size_t size)
{
    return strncmp(words, first, size) == 0 && words[size] == ' ';
}

/* Mistakes other than misspellings: words left out, swapped, or joined by a dash. */
static void consider_rearranged(struct guesses *guesses, const struct typed *typed,
                                const char *words)
{
    for (const char *at = next_word(words); *at != 0; at = next_word(at))
        consider(guesses, compare(typed, words, at));
    if (edit_distance(typed->words[0], words) == 1)
        consider(guesses, (struct guess){span_of(words, strlen(words)), 1, 1, false});
    if (typed->n < 2)
        return;
    const char *const swapped[] = {typed->words[1], typed->words[0]};
    struct guess guess = compare(&(struct typed){swapped, 2, COST_SWAPPED}, words, words);
    if (guess.n_typed == 2 && !guess.has_unknown_word)
        consider(guesses, guess);
}

/* The typed words are right as far as `group` goes, so the choices for the next word help most. */
static struct suggestion list_next_words(struct span group)
{
    struct suggestion suggestion = {""};
    struct texts next = {0};

    for (uint32_t i = 0; i < n_commands; i++) {
        const char *words = command_table[i].words;
        if (begins_with_word(words, (const char *)group.data, group.size))
            texts_add(&next, span_of(words + group.size + 1, strcspn(words + group.size + 1, " ")));
    }
    append(&suggestion, "; \"%.*s\" is followed by ", (int)group.size, (const char *)group.data);
    append_texts(&suggestion, &next, "");
    return suggestion;
}

/* What other tools call our commands. */
static void consider_synonyms(struct guesses *guesses, const char *typed)
{
    static const struct {
        const char *word, *command;
    } synonyms[] = {
        {"lock", "lease hold"},  {"acquire", "lease hold"},   {"unlock", "lease release"},
        {"locks", "lease list"}, {"backup", "ledger export"}, {"snapshot", "ledger export"},
    };

    for (size_t i = 0; i < N_ELEMENTS(synonyms); i++) {
        const char *words = synonyms[i].command;
        if (strcmp(typed, synonyms[i].word) == 0)
            consider(guesses, (struct guess){span_of(words, strlen(words)), 0, 1, false});
    }
}

struct suggestion suggest_command(const char *const *typed, uint32_t n, uint32_t *ret_n_quoted)
{
    const struct typed as_typed = {typed, n, 0};
    struct guesses guesses = {.best = {.cost = COST_UNLIKE, .n_typed = 2}};
    struct suggestion suggestion = {""};
    bool is_first_right = false;

    consider_synonyms(&guesses, typed[0]);
    if (n > 1 && strcmp(typed[0], "object") == 0 && strcmp(typed[1], "set") == 0)
        consider(&guesses,
                 (struct guess){span_of("object put", strlen("object put")), 0, 2, false});
    for (uint32_t i = 0; i < n_commands; i++) {
        const char *words = command_table[i].words;
        is_first_right = is_first_right || begins_with_word(words, typed[0], strlen(typed[0]));
        consider(&guesses, compare(&as_typed, words, words));
    }
    for (uint32_t i = 0; i < n_commands && !is_first_right; i++)
        consider_rearranged(&guesses, &as_typed, command_table[i].words);

    *ret_n_quoted = guesses.best.n_typed;
    if (is_first_right && guesses.best.has_unknown_word)
        return list_next_words(guesses.best.words);
    if (guesses.equal.n > 0) {
        append(&suggestion, "; did you mean ");
        append_texts(&suggestion, &guesses.equal, "\"");
        append(&suggestion, "?");
    }
    return suggestion;
}
