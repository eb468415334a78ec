# Later versions word some things in other ways than 7.0, for which the tests were written. They are shown the old words.
set ::old_words {
    "No permissions to access a key" "this user has no permissions to access one of the keys used as arguments"
    "No permissions to access a channel" "this user has no permissions to access one of the channels used as arguments"
    "User command-test has no permissions" "This user has no permissions"
    "User test-channels has no permissions" "This user has no permissions"
    "User scripter has no permissions" "This user has no permissions"
    " sanitize-payload" ""
    " watch=0 " " "
}
rename ::redis::redis_read_reply ::redis::suite_read_reply
proc ::redis::redis_read_reply {id fd} {
    set isError [catch {suite_read_reply $id $fd} reply]
    if {[string length $reply] < 1000} {
        set reply [string map $::old_words $reply]
    }
    return -code $isError $reply
}
