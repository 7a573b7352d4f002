using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Hive.TestKit;

namespace Hive.Tests.SystemCalls;

/// <summary>Finds the code of Hive that gives numbers and structs to the kernel.</summary>
internal static partial class SystemCallCode
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private static readonly string Sources = Path.Combine(Tool.Repository, "src");

    /// <summary>All types of the program.</summary>
    public static Type[] All { get; } = [.. Directory.GetDirectories(Sources).Select(Path.GetFileName)
        .Select(project => project == "Hive" ? "hive" : project!)
        .Where(name => File.Exists(Path.Combine(AppContext.BaseDirectory, name + ".dll")))
        .SelectMany(name => Assembly.Load(name).GetTypes())];

    /// <summary>The text of each file that calls the C library, sets a raw socket option or writes netlink messages, by its path.</summary>
    public static Dictionary<string, string> Files { get; } = Directory.GetFiles(Sources, "*.cs", SearchOption.AllDirectories)
        .Where(path => !path.Contains("/obj/", StringComparison.Ordinal)).Select(path => (Path: path, Text: File.ReadAllText(path)))
        .Where(file => CallsKernel().IsMatch(file.Text)).ToDictionary(file => file.Path, file => file.Text);

    /// <summary>The types that these files declare.</summary>
    public static Type[] Callers { get; } = [.. Files.Values.SelectMany(text => Declaration().Matches(text).SelectMany(
        found => All.Where(type => type.Name == found.Groups[1].Value && text.Contains($"namespace {type.Namespace};"))))];

    /// <summary>The structs that are arguments of the C library's functions.</summary>
    public static Type[] Structs { get; } = [.. Callers.SelectMany(type => type.GetMethods(Declared | BindingFlags.Static))
        .Where(method => method.IsDefined(typeof(LibraryImportAttribute)) || method.Attributes.HasFlag(MethodAttributes.PinvokeImpl))
        .SelectMany(method => method.GetParameters()).Select(parameter => parameter.ParameterType)
        .Select(type => type.GetElementType() ?? type.GenericTypeArguments.FirstOrDefault() ?? type)
        // The argument of sendmsg points to further structs.
        .Concat(typeof(Platform.KeptListeners).GetNestedTypes(BindingFlags.NonPublic))
        .Where(type => type is { IsValueType: true, IsEnum: false } && All.Contains(type)).Distinct()];

    public static IEnumerable<FieldInfo> Constants(Type type) => type.GetFields(Declared | BindingFlags.Static)
        .Where(field => field.IsLiteral && (field.FieldType.IsPrimitive || type.IsEnum));

    public static IEnumerable<FieldInfo> Fields(Type type) => type.GetFields(Declared | BindingFlags.Instance);

    /// <summary>The name of a field, or of the property that it backs.</summary>
    public static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    [GeneratedRegex(@"LibraryImport|DllImport|RawSocketOption|new NetlinkMessage|class NetlinkMessage")]
    private static partial Regex CallsKernel();

    [GeneratedRegex(@"^ *(?:public|internal|private)[a-z ]* (?:class|struct|record|enum) ([A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex Declaration();
}
