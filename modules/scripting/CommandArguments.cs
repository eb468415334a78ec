using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>Makes a command of what a script hands to <c>redis.call</c>. The buffers are used again.</summary>
internal sealed class CommandArguments
{
    private const int NumberBytesMax = 32;

    private byte[] _bytes = new byte[256];
    private ArgumentRange[] _ranges = new ArgumentRange[8];
    private int _length;
    private int _count;

    /// <summary>The command, until the next one is taken.</summary>
    public CommandArgs Args => new(_bytes.AsSpan(0, _length), _ranges.AsSpan(0, _count));

    /// <summary>Takes the arguments of a call.</summary>
    /// <returns>False when one is neither a string nor a number.</returns>
    public bool TryTake(HostCall call)
    {
        (_length, _count) = (0, call.Count);
        if (_ranges.Length < _count)
        {
            _ranges = new ArgumentRange[Math.Max(_count, _ranges.Length * 2)];
        }

        for (int i = 0; i < _count; i++)
        {
            LuaValue value = call[i + 1];
            int begin = _length;
            if (value.AsBytes() is byte[] text)
            {
                text.CopyTo(Reserve(text.Length));
                _length += text.Length;
            }
            else if (value.IsNumber)
            {
                _length += Write(value.AsNumber, Reserve(NumberBytesMax));
            }
            else
            {
                return false;
            }

            _ranges[i] = new ArgumentRange(begin, _length - begin);
        }

        return true;
    }

    /// <summary>Lets go of a buffer that one large command has made.</summary>
    public void Release()
    {
        if (_bytes.Length > Limits.ScratchBytesKept)
        {
            _bytes = new byte[256];
        }
    }

    /// <summary>Writes a number as <see cref="RedisNumber.Format(double)"/> does, the usual ones without a string.
    /// </summary>
    private static int Write(double number, Span<byte> target)
    {
        double size = Math.Abs(number);
        if (size < 1e15 && double.IsInteger(number))
        {
            return RedisNumber.Format((long)number, target).Length;
        }

        if (size is >= 1e-3 and < 1e4)
        {
            number.TryFormat(target, out int length, default, CultureInfo.InvariantCulture);
            return length;
        }

        return Encoding.ASCII.GetBytes(
            !double.IsNaN(number) ? RedisNumber.Format(number) : double.IsNegative(number) ? "-nan" : "nan", target);
    }

    private Span<byte> Reserve(int count)
    {
        if (_bytes.Length - _length < count)
        {
            long most = Math.Min(_bytes.Length * 2L, Array.MaxLength);
            Array.Resize(ref _bytes, checked((int)Math.Max((long)_length + count, most)));
        }

        return _bytes.AsSpan(_length);
    }
}
