-- The fence, and the write behind it, as one atomic step of Redis.
--
-- KEYS[1]  the fence: a hash of token and holder
-- ARGV[1]  token   ARGV[2]  holder
-- With these alone it raises the token. For a write also:
-- KEYS[2]  the idempotency record of this operation   KEYS[3]  the data
-- ARGV[3]  the value
--
-- Answers {1 accepted or 0 refused, the highest token known}. With STRICT as one
-- more argument, a refusal is the error STALE, and so cannot be overlooked.
-- Lua's numbers are exact up to 2^53, and so are Tenure's generations.

local HIGHEST = 9007199254740991

local function decimal(number)
  return string.format('%.0f', number)
end

-- Written as a test for success, because every comparison with NaN is false.
local function in_range(number, lowest)
  return number ~= nil and number >= lowest and number <= HIGHEST
end

local function invalid(what, remedy)
  return redis.error_reply('INVALID ' .. what .. ': ' .. remedy)
end

-- Whether Redis may evict idempotency records. An ACL can hide this.
local function may_evict()
  local memory = redis.pcall('INFO', 'memory')
  return type(memory) == 'string' and not memory:find('\nmaxmemory:0\r', 1, true)
    and not memory:find('maxmemory_policy:noeviction', 1, true)
end

-- Redis does not roll a script back, so all checks come before the first write.
local text = ARGV[1] or ''
-- Some clients print a number as 42.0 or 1.7e+15. Hexadecimal, NaN and inf are refused.
local token = tonumber(text:match('^[%s%d.eE+-]+$') or '')
if not in_range(token, 1) or token % 1 ~= 0 then
  return invalid('token "' .. text:sub(1, 40):gsub('%c', '?') .. '"',
    'pass the generation, an integer from 1 to ' .. decimal(HIGHEST))
end
if not KEYS[1] or not ARGV[2] or (KEYS[2] and not (KEYS[3] and ARGV[3])) then
  return invalid('arguments', 'pass one key, the token and the holder, or ' ..
    'three keys, the token, the holder and the value')
end
local strict = (ARGV[KEYS[2] and 4 or 3] or ''):upper() == 'STRICT'
if strict and KEYS[2] and may_evict() then
  return invalid('maxmemory-policy',
    'it can evict idempotency records; set it to noeviction')
end

local known = redis.call('HMGET', KEYS[1], 'token', 'holder')
local highest = tonumber(known[1] or '0')
if not in_range(highest, 0) then
  return invalid('stored token', 'set the field "token" of ' .. KEYS[1] ..
    ' to the generation before the current one')
end

-- Done before: what the lost answer said, or would have said.
if KEYS[2] and redis.call('EXISTS', KEYS[2]) == 1 then
  return {1, decimal(highest)}
end

if token < highest or (token == highest and ARGV[2] ~= known[2]) then
  if strict then
    return redis.error_reply('STALE generation ' .. decimal(token) ..
      ': the store has generation ' .. decimal(highest) ..
      (token == highest and ' from another holder' or ''))
  end
  return {0, decimal(highest)}
end

redis.call('HSET', KEYS[1], 'token', decimal(token), 'holder', ARGV[2])
if KEYS[2] then
  -- Your data. The command that can fail comes first, and the record last, so
  -- that a failed write is neither half applied nor taken for done.
  redis.call('HINCRBY', KEYS[3], 'writes', 1)
  redis.call('HSET', KEYS[3], 'value', ARGV[3])
  redis.call('SET', KEYS[2], '1', 'EX', 86400)
end
return {1, decimal(token)}
