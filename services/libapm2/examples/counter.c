/* Adds one to the object "counters/visits", however many programs do so at once.
 * Build: cc counter.c $(pkg-config --cflags --libs apm2) */
#include <apm2_objects.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool try_to_count(struct apm2_session *session, struct apm2_error_detail *why)
{
    struct apm2_object *old = nullptr;
    char text[24];

    if (!apm2_object_get(session, "counters/visits", &old, why))
        return false;
    uint64_t revision = old != nullptr ? old->revision : 0;
    unsigned long long count = old != nullptr ? strtoull(old->value, nullptr, 10) : 0;
    free(old);

    (void)snprintf(text, sizeof(text), "%llu", count + 1);
    const struct apm2_change change = {
        .name = "counters/visits", .value = text, .value_size = strlen(text)};
    if (!apm2_object_put(session, &change, revision, &revision, why))
        return false;
    (void)printf("%s at revision %llu\n", text, (unsigned long long)revision);
    return true;
}

int main(int argc, char **argv)
{
    struct apm2_error_detail why;
    struct apm2_session *session = nullptr;
    bool is_counted = false;

    if (argc != 3) {
        (void)fprintf(stderr, "usage: counter GENESIS KEY\n");
        return 64;
    }
    if (apm2_session_open(argv[1], argv[2], &session, &why)) {
        /* Only this error is worth a repeat. After UNDECIDED, a repeat could count twice. */
        do
            is_counted = try_to_count(session, &why);
        while (!is_counted && strcmp(why.error, "REVISION_MISMATCH") == 0);
    }
    if (!is_counted)
        (void)fprintf(stderr, "%s: %s\n", why.error, why.text);
    apm2_session_close(&session);
    return is_counted ? 0 : 1;
}
