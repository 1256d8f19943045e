# How the tables print a number: whole from 100 on, and with more decimals the smaller it is.
def figure:
    if . == null then "-"
    elif . >= 100 then round
    elif . >= 1 then . * 100 | round / 100
    else . * 1000 | round / 1000 end
    | tostring;

def quotient($a; $b): if $a == null or ($b // 0) == 0 then null else $a / $b end;
