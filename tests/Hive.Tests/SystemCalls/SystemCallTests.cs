using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;
using static Hive.Tests.SystemCalls.SystemCallCode;

namespace Hive.Tests.SystemCalls;

/// <summary>Lets the C compiler of each processor compare Hive's numbers and layouts with its headers. Nothing is run.</summary>
public sealed partial class SystemCallTests
{
    private const string Own = "own", Whole = "this";
    private static readonly string Folder = Path.Combine(Tool.Repository, "tests", "Hive.Tests", "SystemCalls");

    private static readonly Dictionary<(string Type, string Member), string> Names = File.ReadLines(Path.Combine(Folder, "names.txt"))
        .Where(line => line is [not '#', ..]).Select(line => line.Split(": ", 2))
        .SelectMany(line => line[1].Split("; ").Select(entry => (Type: line[0], Sides: entry.Split(" = ", 2))))
        .ToDictionary(entry => (entry.Type, entry.Sides[0]), entry => entry.Sides[1]);

    private static readonly Type Abi = All.Single(type => type.FullName == "Hive.Platform.Abi");

    [Theory]
    [InlineData("x86_64", "X64")]
    [InlineData("aarch64", "Arm64")]
    public async Task Flags_and_layouts_equal_those_of_the_C_headers(string processor, string abi)
    {
        object values = Abi.GetField(abi)!.GetValue(null)!;

        await CompileAsync(processor, Names.Where(name => name.Value != Own).Select(
            name => $"_Static_assert({Condition(name.Key.Type, name.Key.Member, name.Value, values)}, \"{name.Key}\");"));
    }

    [Theory]
    [InlineData("x86_64")]
    [InlineData("aarch64")]
    public async Task Numbers_of_the_cell_equal_those_of_the_C_headers(string processor)
    {
        string source = Path.Combine(Tool.Repository, "src", "Hive.Drone", "Cell", "cell.c");
        string code = (await Tool.RunAsync($"{processor}-linux-gnu-gcc", ["-E", "-P", source])).Must().Output;
        (string Name, string Value)[] numbers = [.. CEnum().Matches(code).SelectMany(list => list.Groups[1].Value.Split(','))
            .Select(entry => entry.Split('=', StringSplitOptions.TrimEntries)).Where(sides => sides.Length == 2)
            // The cell ends by exit_group, under a shorter name.
            .Select(sides => (sides[0] == "SYS_exit" ? "SYS_exit_group" : sides[0], sides[1]))];
        Assert.Contains(numbers, number => number.Name == "SYS_openat");

        // The cell's own limits are in no header. A call that the processor does not have must fail.
        await CompileAsync(processor, numbers.Select(number => $"""
            #if defined({number.Name}) || {(number.Name.StartsWith("SYS_", StringComparison.Ordinal) ? 1 : 0)}
            _Static_assert({number.Name} == ({number.Value}), "{number.Name}");
            #endif
            """));
    }

    [Fact]
    public void Every_constant_and_struct_of_a_system_call_has_its_name_in_C()
    {
        string[] missing = [.. Callers.SelectMany(Constants).Concat(Structs.Append(Abi).SelectMany(Fields))
            .Select(field => (Type: field.DeclaringType!.Name, Member: NameOf(field))).Concat(Structs.Select(type => (type.Name, Whole)))
            .Where(name => !Names.ContainsKey(name)).Select(name => name.ToString())];

        Assert.Contains(Structs, type => type.Name == "FileStatus");
        Assert.True(missing.Length == 0, $"add these to {Folder}/names.txt: {string.Join(", ", missing)}");
    }

    [Fact]
    public void No_number_of_a_system_call_is_hidden_in_a_method() => Assert.All(Files,
        file => Assert.False(LocalNumber().IsMatch(file.Value), $"{file.Key}: make the local constant a field, and name it in names.txt"));

    /// <summary>A condition in C that holds if Hive's member is right.</summary>
    private static string Condition(string type, string member, string inC, object abi)
    {
        if (type == Abi.Name) return $"({inC}) == {Abi.GetProperty(member)!.GetValue(abi)}";
        if (Structs.SingleOrDefault(one => one.Name == type) is { } layout)
        {
            if (member == Whole) return $"sizeof({inC}) == {Marshal.SizeOf(layout)}";
            if (Fields(layout).SingleOrDefault(one => NameOf(one) == member) is { } field)
            {
                string place = $"{Names[(type, Whole)]}, {inC}";
                return $"offsetof({place}) == {Marshal.OffsetOf(layout, field.Name)} "
                    + $"&& WIDTH({place}) == {Marshal.SizeOf(field.FieldType)}";
            }
        }
        FieldInfo[] constants = [.. All.Where(one => one.Name == type).SelectMany(Constants).Where(one => one.Name == member)];
        Assert.True(constants.Length == 1, $"names.txt has {type}.{member}, and the program has {constants.Length} such constants");
        return string.Create(CultureInfo.InvariantCulture, $"({inC}) == {constants[0].GetRawConstantValue()}");
    }

    private static async Task CompileAsync(string processor, IEnumerable<string> lines)
    {
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(file, lines);
            (await Tool.RunAsync($"{processor}-linux-gnu-gcc",
                ["-fsyntax-only", "-include", Path.Combine(Folder, "headers.h"), "-x", "c", file])).Must();
        }
        finally
        {
            File.Delete(file);
        }
    }

    [GeneratedRegex(@"\benum *\{([^}]*)\}")]
    private static partial Regex CEnum();

    [GeneratedRegex(@"^ +const n?[us]?(byte|short|int|long) ", RegexOptions.Multiline)]
    private static partial Regex LocalNumber();
}
