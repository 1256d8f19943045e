#include "services/consensus/peers/tip_history.h"

void tip_history_note(struct tip_history *history, uint64_t height, uint64_t now_ms,
                      uint64_t reach_ms)
{
    const struct tip_sample *newest = &history->samples[(history->n - 1) % TIP_SAMPLES];

    if (history->n == 0 || now_ms > newest->at_ms + reach_ms / (TIP_SAMPLES - 1))
        history->samples[history->n++ % TIP_SAMPLES] = (struct tip_sample){now_ms, height};
}

uint64_t tip_history_at(const struct tip_history *history, uint64_t age_ms, uint64_t now_ms)
{
    for (uint64_t back = 1; back <= history->n && back <= TIP_SAMPLES; back++) {
        const struct tip_sample *sample = &history->samples[(history->n - back) % TIP_SAMPLES];
        if (sample->at_ms + age_ms <= now_ms)
            return sample->height;
    }
    return 0;
}
