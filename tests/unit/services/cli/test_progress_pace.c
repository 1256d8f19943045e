/* Without a terminal, progress is not repeated several times a second. */
#include "services/cli/line/progress_pace.h"
#include "tests/support/unit.h"

START_TEST(a_log_gets_news_at_once_and_counts_now_and_then)
{
    static const struct {
        uint64_t at_ms;
        const char *line;
        bool is_printed;
    } looks[] = {
        {0, "9 of 100 blocks", true},         {200, "10 of 100 blocks", false},
        {1999, "90 of 100 blocks", false},    {2000, "91 of 100 blocks", true},
        {2001, "cannot store it", true},      {2002, "", false},
        {12000, "cannot store it", false},    {12001, "cannot store it", true},
        {12002, "cannot store it yet", true}, {12003, "cannot store it", true},
    };
    struct progress_pace pace = {0};

    for (size_t i = 0; i < N_ELEMENTS(looks); i++)
        ck_assert_msg(progress_pace_admits(&pace, looks[i].line, looks[i].at_ms) ==
                          looks[i].is_printed,
                      "look %zu", i);
}
END_TEST

UNIT_MAIN("progress_pace", nullptr, nullptr,
          { tcase_add_test(tc, a_log_gets_news_at_once_and_counts_now_and_then); })
