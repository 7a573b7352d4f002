using System.Reflection;
using System.Runtime.CompilerServices;

namespace Hive.Tests.Compatibility;

/// <summary>
/// Lists what C# source can do with a library and with the types of Hive that it exposes. A method
/// has a line for each number of arguments, and a type also stands for those that it converts to. So
/// a change that keeps callers compiling, such as a new optional parameter, only adds lines.
/// </summary>
internal sealed class ApiLines
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private readonly HashSet<Type> _seen = [];
    private readonly Queue<Type> _waiting = new();

    public static IEnumerable<string> Of(Assembly library)
    {
        var lister = new ApiLines();
        foreach (Type type in library.GetExportedTypes()) lister.Name(type);
        var lines = new SortedSet<string>(StringComparer.Ordinal);
        while (lister._waiting.TryDequeue(out Type? type))
        {
            lines.UnionWith(lister.Facts(type).Select(fact => $"{type.FullName!.Replace('+', '.')}: {fact}"));
        }
        return lines;
    }

    private IEnumerable<string> Facts(Type type)
    {
        if (type.IsEnum) return Enum.GetNames(type).Select(name => $"{name} = {Enum.Format(type, Enum.Parse(type, name), "D")}");
        string kind = type.IsInterface ? "interface" : type.IsValueType ? "struct" : "class";
        bool isRecord = type.GetMethod("PrintMembers", Declared) is not null;
        return
        [
            kind,
            .. isRecord ? ["record"] : Array.Empty<string>(),
            .. type.IsSealed ? [] : new[] { "not sealed" },
            .. type.GetInterfaces().Concat(Bases(type)).Where(other => other.IsVisible).Select(other => $"is {Name(other)}"),
            .. type.GetMembers(Declared).Where(member => !member.IsDefined(typeof(CompilerGeneratedAttribute))).SelectMany(Facts),
        ];
    }

    private IEnumerable<string> Facts(MemberInfo member) => member switch
    {
        FieldInfo { IsPublic: true } field =>
            Results(field.FieldType).Select(type => $"{Static(field.IsStatic)}{field.Name} get -> {type}"),
        PropertyInfo property => Facts(property),
        EventInfo happening when IsVisible(happening.AddMethod) => [$"event {Name(happening.EventHandlerType!)} {happening.Name}"],
        ConstructorInfo constructor when IsVisible(constructor) => Calls(constructor).Select(call => $"new({call})"),
        MethodInfo method when IsVisible(method) && (!method.IsSpecialName || method.Name.StartsWith("op_", StringComparison.Ordinal)) =>
            Calls(method).SelectMany(_ => Results(method.ReturnType),
                (call, result) => $"{Static(method.IsStatic)}{method.Name}({call}) -> {result}"),
        _ => [],
    };

    private IEnumerable<string> Facts(PropertyInfo property)
    {
        string name = Static((property.GetMethod ?? property.SetMethod)!.IsStatic) + property.Name;
        IEnumerable<string> read = IsVisible(property.GetMethod) ? Results(property.PropertyType).Select(t => $"{name} get -> {t}") : [];
        if (!IsVisible(property.SetMethod)) return read;
        bool isInit = property.SetMethod!.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit));
        string[] ways = isInit ? ["init"] : ["init", "set"];
        return read.Concat(ways.SelectMany(_ => Arguments(property.PropertyType), (way, type) => $"{name} {way} {type}"));
    }

    /// <summary>The argument lists that a method accepts.</summary>
    private List<string> Calls(MethodBase method)
    {
        var calls = new List<string>();
        string[] begun = [""];
        foreach (ParameterInfo parameter in method.GetParameters())
        {
            if (parameter.IsOptional) calls.AddRange(begun);
            string prefix = (parameter.Position > 0 ? ", " : "") + (parameter.IsOut ? "out " : "");
            begun = [.. begun.SelectMany(_ => Arguments(parameter.ParameterType), (call, t) => $"{call}{prefix}{t} {parameter.Name}")];
        }
        return [.. calls, .. begun];
    }

    private IEnumerable<string> Arguments(Type type) =>
        Conversions(type).Where(to => to.ReturnType == type).Select(to => to.GetParameters()[0].ParameterType).Prepend(type).Select(Name);

    private IEnumerable<string> Results(Type type) =>
        Conversions(type).Select(to => to.ReturnType).Concat(IsHives(type) ? Bases(type) : []).Prepend(type).Select(Name);

    private static IEnumerable<MethodInfo> Conversions(Type type) =>
        IsHives(type) ? type.GetMethods(Declared).Where(method => method.Name == "op_Implicit") : [];

    private static IEnumerable<Type> Bases(Type type) =>
        type.BaseType is { } above && above != typeof(object) && above != typeof(ValueType) && !type.IsEnum ? [above, .. Bases(above)] : [];

    /// <summary>The short name of a type. A type of Hive is remembered, so that its members are listed too.</summary>
    private string Name(Type type)
    {
        if (type.HasElementType) return Name(type.GetElementType()!) + (type.IsArray ? "[]" : "&");
        if (type.IsGenericParameter) return type.Name;
        Type definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (IsHives(definition) && _seen.Add(definition)) _waiting.Enqueue(definition);
        string name = type.IsNested ? $"{type.DeclaringType!.Name}.{type.Name}" : type.Name;
        return type.IsGenericType ? $"{name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Name))}>" : name;
    }

    private static bool IsHives(Type type) => type.Assembly.GetName().Name!.StartsWith("Hive.", StringComparison.Ordinal);

    private static bool IsVisible(MethodBase? method) =>
        method is not null && (method.IsPublic || (method.IsFamily && !method.DeclaringType!.IsSealed));

    private static string Static(bool isStatic) => isStatic ? "static " : "";
}
