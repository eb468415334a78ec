namespace Marekvs.Lua.Tests;

/// <summary>A map that <c>cmsgpack</c> makes from a shape it knows is the table that setting its keys would give.</summary>
[TestClass]
public sealed class MapShapeTests
{
    // Few names and sizes, so that shapes are met again, replace each other, and differ only in a late key or a nil.
    private const string Script = """
        local names = { 'a', 'ab', 'b', '', 'token', 'keep', 'limit', 'x1', 'x2', ('k'):rep(31), ('k'):rep(32), 1, 2, true }
        local function text(map)
          local parts = {}
          for key, value in pairs(map) do
            parts[#parts + 1] = tostring(key) .. '=' .. (type(value) == 'table' and '{' .. text(value) .. '}' or value)
          end
          return table.concat(parts, ' ')
        end
        local function make(depth)
          local count = ({ 2, 2, 3, 5, 9, 24, 25 })[math.random(7)]
          local bytes, map = struct.pack('>BH', 0xde, count), {}
          for i = 1, count do
            local key = names[math.random(12) == 1 and math.random(#names) or i % 10 + 1]
            local kind, packed, value = math.random(16), nil, math.random(100)
            if kind == 1 then value = nil elseif kind == 2 and depth < 2 then packed, value = make(depth + 1) end
            bytes = bytes .. cmsgpack.pack(key) .. (packed or cmsgpack.pack(value))
            map[key] = value
          end
          return bytes, map
        end
        for round = 1, 3000 do
          local bytes, expected = make(0)
          local first, again = cmsgpack.unpack(bytes), cmsgpack.unpack(bytes)
          first.a, first.other = nil, 1
          if text(again) ~= text(expected) then return text(again) .. ' for ' .. text(expected) end
          again.one, again.two, expected.one, expected.two = 1, 2, 1, 2
          if text(again) ~= text(expected) then return 'grown: ' .. text(again) .. ' for ' .. text(expected) end
        end
        return 0
        """;

    [TestMethod]
    public void Maps_HaveTheirValuesInLuasOrder_AndShareNothing() => Assert.AreEqual(":0\r\n", Evaluation.Eval(Script));

    [TestMethod]
    public void Maps_InEachOtherWithoutEnd_AreAnError() =>
        Assert.Contains("C stack overflow", Evaluation.Eval("return cmsgpack.unpack(('\\130\\161a'):rep(1000000))"));

    [TestMethod]
    public void KnownKey_ThatIsCutOff_IsAnError() => Assert.Contains(
        "Missing bytes in input.",
        Evaluation.Eval("local s = '\\130\\161a\\1\\163key\\2' cmsgpack.unpack(s) return cmsgpack.unpack(s:sub(1, -3))"));
}
